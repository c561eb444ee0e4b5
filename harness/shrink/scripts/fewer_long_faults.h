#pragma once

#include <vector>

#include "harness/workload/plan/plan.h"

namespace causalcheck {

struct PlanAndScript {
  Plan plan{};
  CallScript script{};
};

/// Copies with a part of the sequence of long faults in `plan`, the likeliest first: one fault with
/// one write, one fault, two neighbours, and all but one. The calls that belong to a dropped fault
/// go too, unless they are involved in the failure. Empty if `plan` has no sequence.
[[nodiscard]] std::vector<PlanAndScript> with_fewer_long_faults(const Plan& plan,
                                                                const CallScript& script);

}  // namespace causalcheck
