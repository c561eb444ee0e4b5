#pragma once

#include <cstddef>

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// For each fault of a sweep.
inline constexpr std::size_t kCallsOfASite = 16;

/// Appends the plain calls of a sweep, on the keys that have been chosen, and reads of those.
void add_calls_between_sites(const ScriptDraws& with, const Variety& variety);

/// Adds to the finished script of a map under a sequence of long faults: clients that only read,
/// clients whose calls overlap the others, and thousands of writes while a node is away. A sweep
/// gets the calls that lead to its sites. Other scripts stay as they are.
void add_calls_of_cluster(const ScriptDraws& with, const PlanOptions& options);

}  // namespace causalcheck
