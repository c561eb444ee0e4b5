#pragma once

#include <vector>

#include "harness/workload/plan/call_script.h"

// Scripts with other keys and values, for tables and plain calls. The most promising comes first.

namespace causalcheck {

/// With short keys in the order of the old ones; then with only some keys renamed.
[[nodiscard]] std::vector<CallScript> with_plain_keys(const CallScript& script);
/// With one key fewer.
[[nodiscard]] std::vector<CallScript> with_merged_keys(const CallScript& script);
/// With the values v1, v2, ... in the order of their first use; then with only some replaced.
[[nodiscard]] std::vector<CallScript> with_plain_values(const CallScript& script);
/// With texts in place of all values. None if the script has no number, or has to count.
[[nodiscard]] std::vector<CallScript> with_text_values(const CallScript& script);
/// With short texts whose lengths fall from put to put (v1xxxx, v2xx, v3), and then rise. None if
/// there are fewer than two values.
[[nodiscard]] std::vector<CallScript> with_graded_values(const CallScript& script);

}  // namespace causalcheck
