#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// In some runs on nodes that may lag, lets one node fall behind, and reads between its deliveries.
///
/// A node that catches up may show an effect before its cause only until the next message arrives.
/// Other calls are placed by time, and seldom fall into that moment. This combines with any style
/// of run, since it edits the finished script. `allowed` are the faults of the campaign.
void draw_delivery_reads(const ApiMenu& menu, FaultSet allowed, Plan& plan);

}  // namespace causalcheck
