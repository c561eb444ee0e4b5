#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Turns a script of calls into one for a simulated network: it gives each call its time, and puts
/// faults of the armed kinds between them. The script has ApiVerb::kSettle.
///
/// Each run has its own rates of faults, of overlapping calls and of long waits (swarm testing).
/// Long waits are as long as the store's timers and failovers, which the menu's NetworkPace has.
void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, Plan& plan);

}  // namespace causalcheck
