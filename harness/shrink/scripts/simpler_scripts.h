#pragma once

#include <cstddef>
#include <vector>

#include "harness/workload/plan/call_script.h"

namespace causalcheck {

// Scripts that ask for less than `script`, which has all spans. Each list has the boldest first.

/// With fewer faults, steps or overlaps at the entry at `place`.
[[nodiscard]] std::vector<CallScript> smaller_at(const CallScript& script, std::size_t place);
/// With a plainer verb, value, fault or delay there.
[[nodiscard]] std::vector<CallScript> plainer_at(const CallScript& script, std::size_t place);
/// With one key or one client fewer.
[[nodiscard]] std::vector<CallScript> with_merged_names(const CallScript& script);

/// With the clients A, B, ... in the order of their first calls.
/// Unless it `keeps_restarts`, "B~2" becomes a client of its own.
[[nodiscard]] CallScript with_first_clients(CallScript script, bool keeps_restarts);

}  // namespace causalcheck
