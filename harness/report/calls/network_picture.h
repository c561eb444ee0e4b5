#pragma once

#include "checker/explain/counterexample.h"
#include "checker/history.h"
#include "harness/report/calls/canvas.h"

namespace causalcheck {

/// Draws a run on a simulated network: a lane for each node with time running down, an arrow for
/// each message, and the causal chain over them. What `shown` lists is labelled.
void draw_network(const Counterexample& shown, const History& history, pictures::Canvas& canvas);

}  // namespace causalcheck
