#pragma once

// The time between two file calls of a server is too short for a kill by the clock to meet. So most
// kills of a cluster wait for a file call, and a call of `maintain` gives them rare ones to meet.

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Gives a FileAim to some of the long faults of the finished script. It does so only in a campaign
/// that watches the file calls anyway, since watching refuses io_uring.
void aim_kills(const ScriptDraws& with, const LongFaultOptions& options);

}  // namespace causalcheck
