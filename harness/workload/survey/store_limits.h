#pragma once

#include "harness/workload/survey/trials.h"

namespace causalcheck {

/// Tries unusual keys, values and arguments on a store, in plans like `empty`. Returns the pools of
/// `menu` without what the store refuses cleanly or varies legally, and without what there was no
/// time to try. Whatever else goes wrong stays in them, and is added to the findings of `trials`.
[[nodiscard]] Pools survey_limits(const ApiMenu& menu, const Variety& variety, const Plan& empty,
                                  Trials& trials);

}  // namespace causalcheck
