#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Whether this run of nodes has all faults at once, on slow and lossy links. It should have few
/// keys.
[[nodiscard]] bool has_rough_links(const ApiMenu& menu, const Plan& plan);

/// Whether all nodes can be restarted right after each write of a run of KindOfRun::kEffects.
[[nodiscard]] bool can_restart_after_writes(const ApiMenu& menu, FaultSet faults);

/// How often the shortest timer fires while a node is away for longer than every timer.
[[nodiscard]] std::uint32_t ticks_of_an_absence(const ApiMenu& menu);

/// Disarms `plan`, and returns the faults for its network.
[[nodiscard]] FaultSet take_network_faults(const PlanOptions& options, const ApiMenu& menu,
                                           Plan& plan);

/// Turns a script of calls into one for a simulated network: it gives each call its time, and puts
/// faults of the armed kinds between them. The script has ApiVerb::kSettle.
///
/// Each run has its own rates of faults, of overlapping calls and of long waits (swarm testing).
/// Long waits are as long as the store's timers and failovers, which the menu's NetworkPace has.
/// A script that `is_sequential` gets no overlaps, and no faults but those restarts, or the
/// outage of KindOfRun::kOverwrites.
void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, bool is_sequential,
                  Plan& plan);

}  // namespace causalcheck
