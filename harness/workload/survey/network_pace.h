#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/survey/trials.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Measures a set of nodes in one trial: it writes, reads the write at another node, and then
/// writes while each node in turn is cut off. `empty` is a plan without a script.
[[nodiscard]] NetworkPace measure_network(const ApiMenu& menu, Plan empty, Trials& trials);

}  // namespace causalcheck
