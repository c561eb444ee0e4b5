#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& postgres_adapter();

/// `postgres://[USER@]HOST[:PORT][,HOST[:PORT]][/DATABASE]`: a log in the servers there, the
/// primary and its standby (PostgresBackend). `postgres` alone: in servers of its own, which go
/// with it (StartedPostgresBackend).
///
/// Errors: kRejected
/// for a setting or an address that it does not know, kUnavailable for servers that are not reached
/// or cannot be started.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_postgres_backend(const BackendUrl& url);

}  // namespace causalcheck
