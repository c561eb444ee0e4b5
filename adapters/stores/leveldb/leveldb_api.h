#pragma once

#include "harness/api_store.h"

namespace causalcheck {

/// The whole API of LevelDB, in the folder of `environment`. Throws if it does not open.
[[nodiscard]] ApiTable leveldb_api(ApiEnvironment& environment);

}  // namespace causalcheck
