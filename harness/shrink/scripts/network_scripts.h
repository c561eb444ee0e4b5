#pragma once

#include <cstdint>

#include "harness/shrink/scripts/script_trials.h"

namespace causalcheck {

/// Removes entries of a script for so many `nodes`, narrows its faults and shortens its waits, as
/// far as it still fails. Elections depend on the clock, so it first keeps the time of what it
/// removes.
void reduce_network_script(ScriptTrials& trials, std::uint32_t nodes);

}  // namespace causalcheck
