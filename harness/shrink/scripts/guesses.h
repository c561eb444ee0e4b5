#pragma once

#include <cstdint>
#include <vector>

#include "harness/workload/plan/call_script.h"

namespace causalcheck {

// Short scripts that may show the failure of a long one, the smallest first. One hit saves the
// hundreds of candidates that deleting alone would take. `script` has all spans and is marked.

/// Scripts without overlaps. The last is all of `script` up to the failure.
[[nodiscard]] std::vector<CallScript> sequential_guesses(const CallScript& script);

/// Scripts with overlaps: mostly one recorded pair of calls, with a write before and a read after.
[[nodiscard]] std::vector<CallScript> racing_guesses(const CallScript& script);

/// Two puts of different lengths, and the read that failed. Deleting rarely gets there, since the
/// length of a generated value depends on the calls before it.
[[nodiscard]] std::vector<CallScript> overwrite_guesses(const CallScript& script);

/// Two writes, one of them interrupted by each of `cuts`, and a final read. Deleting rarely gets
/// there, since a recorded cut falls elsewhere once the calls before it have changed.
[[nodiscard]] std::vector<CallScript> interrupted_write_guesses(
    const CallScript& script, const std::vector<std::vector<std::uint32_t>>& cuts);

/// The involved calls: alone, with single faults, and with all. They are worth adding delays to.
[[nodiscard]] std::vector<CallScript> cores_of(const CallScript& script);

/// Without the calls that begin after the failure, and the final reads of other keys.
[[nodiscard]] CallScript up_to_failure(const CallScript& script);

/// The same without the calls on other keys, unless they have a fault.
[[nodiscard]] CallScript on_keys_of_failure(const CallScript& script);

}  // namespace causalcheck
