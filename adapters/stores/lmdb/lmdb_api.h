#pragma once

#include "harness/api_store.h"

namespace causalcheck {

/// The whole API of LMDB, in the folder of `environment`. Throws if it does not open.
[[nodiscard]] ApiTable lmdb_api(ApiEnvironment& environment);

}  // namespace causalcheck
