#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Whether this run of nodes has all faults at once, on slow and lossy links. It should have few
/// keys.
[[nodiscard]] bool has_rough_links(const ApiMenu& menu, std::uint64_t seed);

/// Whether this run keeps one node away for longer than every timer, while its keys are overwritten
/// and deleted. Seeds take turns, and costly runs are rarer.
[[nodiscard]] bool has_absence(const ApiMenu& menu, std::uint64_t seed);

/// Disarms `plan`, and returns the faults for its network.
[[nodiscard]] FaultSet take_network_faults(const PlanOptions& options, const ApiMenu& menu,
                                           Plan& plan);

/// Turns a script of calls into one for a simulated network: it gives each call its time, and puts
/// faults of the armed kinds between them. The script has ApiVerb::kSettle.
///
/// Each run has its own rates of faults, of overlapping calls and of long waits (swarm testing).
/// Long waits are as long as the store's timers and failovers, which the menu's NetworkPace has.
/// A script that `is_sequential` gets no overlaps, and no faults but those restarts or that
/// absence.
void draw_network(ShapeDraws& draws, const ApiMenu& menu, FaultSet armed, bool is_sequential,
                  Plan& plan);

}  // namespace causalcheck
