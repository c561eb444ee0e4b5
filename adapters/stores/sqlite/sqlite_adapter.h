#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& sqlite_adapter();

/// `sqlite:FILE`: a log in a table of an SQLite database (SqliteBackend), which is made beside
/// FILE, in its format, and goes with the backend (find_home). Without FILE it is a temporary one.
///
/// Errors: kRejected for a setting or an address it does not know, kUnavailable for a FILE that
/// cannot be opened or is no database.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_sqlite_backend(const BackendUrl& url);

}  // namespace causalcheck
