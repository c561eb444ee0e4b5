#pragma once

#include "harness/api_store.h"

namespace causalcheck {

/// The whole API of RocksDB, in the folder of `environment`. Throws if it does not open.
[[nodiscard]] ApiTable rocksdb_api(ApiEnvironment& environment);

}  // namespace causalcheck
