#pragma once

// Simpler forms of the armed `buggify` points of a script.

#include <cstdint>
#include <vector>

#include "harness/shrink/scripts/script_trials.h"

namespace causalcheck {

/// Drops the points that the failure does not need, and moves the rest to the call at which they
/// are true. `nodes` is 0 off a network.
void reduce_points(ScriptTrials& trials, std::uint32_t nodes);

/// Copies of `entry` that have one point less, or one that skips fewer visits.
[[nodiscard]] std::vector<ScriptEntry> with_plainer_points(const ScriptEntry& entry);

}  // namespace causalcheck
