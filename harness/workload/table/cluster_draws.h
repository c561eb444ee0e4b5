#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/life_draws.h"

namespace causalcheck {

/// Adds to the finished script of a map under a sequence of long faults: clients that only read,
/// clients whose calls overlap the others, and thousands of writes while a node is away. Other
/// scripts stay as they are.
void add_calls_of_cluster(const ScriptDraws& with, const PlanOptions& options);

}  // namespace causalcheck
