#pragma once

#include <cstdint>
#include <functional>

#include "harness/shrink/scripts/script_trials.h"

namespace causalcheck {

/// Removes entries of a script for so many `nodes`, narrows its faults and shortens its waits, as
/// far as it still fails. Elections depend on the clock, so it first keeps the time of what it
/// removes.
void reduce_network_script(ScriptTrials& trials, std::uint32_t nodes);

/// Returns what `shrink` does. Nodes and simulated stores get many virtual minutes to recover,
/// which is too slow for candidates. So only the result gets them. If it then passes, `shrink`
/// starts again with them, from the smallest earlier script that still fails.
bool shrink_with_short_endings(ScriptTrials& trials, const std::function<bool()>& shrink);

}  // namespace causalcheck
