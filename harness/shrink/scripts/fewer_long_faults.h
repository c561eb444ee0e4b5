#pragma once

#include <optional>
#include <vector>

#include "harness/workload/plan/plan.h"

namespace causalcheck {

struct PlanAndScript {
  Plan plan{};
  CallScript script{};
};

/// `plan` without the long faults and calls that come after the failure. None if that saves little,
/// or if it has no sequence.
[[nodiscard]] std::optional<PlanAndScript> without_tail(const Plan& plan, const CallScript& script);

/// The same with only the keys of the failure, and the long faults between its calls.
[[nodiscard]] std::optional<PlanAndScript> only_slice(const Plan& plan, const CallScript& script);

/// For a write of a table that a restart has lost: the last writes up to it, one after another and
/// without faults, then one long fault that ends a process, and then the wrong read. The first of
/// each fault has only the keys of the failure.
[[nodiscard]] std::vector<PlanAndScript> calm_slices(const Plan& plan, const CallScript& script);

/// Copies with a part of the sequence of long faults in `plan`, the likeliest first: one fault with
/// one write, one fault, two neighbours, and all but one. The calls that belong to a dropped fault
/// go too, unless they are involved in the failure. Empty if `plan` has no sequence.
[[nodiscard]] std::vector<PlanAndScript> with_fewer_long_faults(const Plan& plan,
                                                                const CallScript& script);

}  // namespace causalcheck
