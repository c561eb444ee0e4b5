#pragma once

#include "harness/workload/survey/trials.h"

namespace causalcheck {

/// Makes the writes of `script`, which is of KindOfRun::kSizes, in a trial. If the store refuses
/// one cleanly, the script ends before that section, and `menu` gets a hint. Returns whether that
/// has happened. `empty` is a plan without a script.
[[nodiscard]] bool drop_refused_sizes(ApiMenu& menu, Plan empty, Trials& trials,
                                      CallScript& script);

}  // namespace causalcheck
