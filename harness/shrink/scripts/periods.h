#pragma once

#include <functional>

#include "harness/workload/plan/call_script.h"

// Shrinks a failure that needs a multiple of some number of calls, as one at a flush, a split or a
// checkpoint does.
//
// Such calls can go only a whole period at a time, and halving seldom tries that count. So this
// pass tries each count of the calls that merely fill the script, the smallest first. Of a long
// script it tries the small counts, and then takes the usual periods away.

namespace causalcheck {

/// `attempt(candidate)` makes the candidate the new `best` if it fails. Returns whether one did.
bool drop_periods(const CallScript& best, const std::function<bool(const CallScript&)>& attempt);

}  // namespace causalcheck
