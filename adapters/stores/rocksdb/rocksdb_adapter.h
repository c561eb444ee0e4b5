#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& rocksdb_adapter();

/// `rocksdb:FOLDER`: a log in a RocksDB database (KvLog). Without FOLDER a temporary one.
///
/// Errors: those of make_kv_backend.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_rocksdb_backend(const BackendUrl& url);

}  // namespace causalcheck
