#pragma once

#include "harness/shrink/scripts/script_edits.h"

// Shrinks a failure that needs a multiple of some number of calls, as one at a flush, a split or a
// checkpoint does.
//
// Such calls can go only a whole period at a time, and halving seldom tries that count. So this
// pass tries each count of the calls that merely fill the script, the smallest first. Of a long
// script it tries the small counts, and then takes the usual periods away.

namespace causalcheck {

/// `best` is the script that `attempt` replaces. Returns whether it was.
bool drop_periods(const CallScript& best, const TryScript& attempt);

}  // namespace causalcheck
