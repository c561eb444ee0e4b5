#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Gives `plan` a script for a set of nodes: calls of several clients on few keys, the faults that
/// it has armed, and final reads.
void draw_network_script(const PlanOptions& options, const ApiMenu& menu, Plan& plan);

}  // namespace causalcheck
