#pragma once

#include <cstdint>
#include <vector>

#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// `script`, whose calls overlap, with its race repeated in tight loops. The first form repeats the
/// calls before the race too, which may set it up. Empty if a call cannot be repeated.
[[nodiscard]] std::vector<CallScript> as_bursts(const CallScript& script);

/// The reverse: the calls of the burst overlap once. Empty unless each client has one call in it.
[[nodiscard]] CallScript as_one_race(const CallScript& script);

/// `script` with so many rounds that its bursts make about `calls` calls, and never fewer than now.
/// A burst that closes the store is left as it is.
[[nodiscard]] CallScript with_longer_bursts(CallScript script, std::uint64_t calls);

}  // namespace causalcheck
