#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& lmdb_adapter();

/// `lmdb:FOLDER`: a log in an LMDB environment (KvLog). Without FOLDER a temporary one.
///
/// Errors: those of make_kv_backend; kUnavailable also when the environment is open already.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_lmdb_backend(const BackendUrl& url);

}  // namespace causalcheck
