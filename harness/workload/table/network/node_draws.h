#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Adds to the finished script of a network what the optional terms of its nodes call for: the
/// arguments of maintenance, the times of syncs, what a crash keeps, delays of single messages,
/// checks of invariants, and an outage in the ending. `allowed` are the faults of the campaign.
void draw_node_terms(const ApiMenu& menu, FaultSet allowed, bool is_sequential, Plan& plan);

}  // namespace causalcheck
