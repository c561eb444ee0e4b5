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

/// With the values v1, v2, ... in all puts; then with such values of the kinds that the puts have,
/// such as " v1 "; and then only in the puts of ordinary values.
[[nodiscard]] std::vector<CallScript> with_short_values(const CallScript& script);
/// With short values whose lengths fall from put to put (v1xxxx, v2xx, v3), and then rise. None if
/// there are fewer than two puts.
[[nodiscard]] std::vector<CallScript> with_graded_values(const CallScript& script);
/// With the keys k1, k2, ... in the order of the old ones.
[[nodiscard]] CallScript with_short_keys(CallScript script);
/// With the clients A, B, ... in the order of their first calls.
/// Unless it `keeps_restarts`, "B~2" becomes a client of its own.
[[nodiscard]] CallScript with_first_clients(CallScript script, bool keeps_restarts);

}  // namespace causalcheck
