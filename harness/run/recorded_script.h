#pragma once

#include <vector>

#include "checker/history.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The script that repeats a run. `plan` says in its `calls` what each call of `history` drew. The
/// script ends with a final read of each of `topics`. Entries have the numbers of the history,
/// doubled.
[[nodiscard]] CallScript script_of_run(const Plan& plan, const History& history,
                                       const std::vector<std::string>& topics);

/// Adds the cut that ends a run of a store in a folder, if `plan` arms one. `draws` are its own.
void add_final_cut(const Plan& plan, std::vector<std::uint32_t> draws, CallScript& script);

}  // namespace causalcheck
