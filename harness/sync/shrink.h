#pragma once

#include <functional>

#include "harness/sync/run.h"

namespace causalcheck::documents {

/// The smallest run found that fails_like `failing`. It leaves out steps and replicas, and makes
/// the rest plainer, until nothing of that helps. `may_go_on` is asked before each run, with the
/// best one so far. REQUIRES: `failing` breaks a guarantee or has an error.
[[nodiscard]] Run shrink(Engine& engine, const Run& failing,
                         const std::function<bool(const Run& best)>& may_go_on);

}  // namespace causalcheck::documents
