#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>

#include "harness/workload/plan/call_script.h"

namespace causalcheck {

// Edits of scripts in which every entry has a span (with_all_spans). So have the results.

/// Runs a candidate, and makes it the best script if it fails. Returns whether it did.
using TryScript = std::function<bool(CallScript)>;

[[nodiscard]] inline bool overlap(const ScriptEntry& one, const ScriptEntry& other) {
  return &one != &other && one.start < other.end && other.start < one.end;
}
[[nodiscard]] bool has_overlaps(const CallScript& script);

/// The entries for which `keeps` holds. A client's reconnection passes to its next call.
[[nodiscard]] CallScript sublist(const CallScript& script,
                                 const std::function<bool(const ScriptEntry&)>& keeps);
[[nodiscard]] CallScript without(const CallScript& script, std::size_t first, std::size_t count);

/// The same entries, each after the one before has returned. Reads move to where they returned.
[[nodiscard]] CallScript in_sequence(CallScript script);
/// The same in the order in which they are listed.
[[nodiscard]] CallScript as_they_stand(CallScript script);

/// Makes the entry with the timing `next` also wait for as long as one with `dropped` did.
void add_wait(const NetworkTiming& dropped, NetworkTiming& next);

/// The same calls at the same times, without the faults of `kind`.
[[nodiscard]] CallScript without_faults(CallScript script, FaultKind kind);

/// The fault of `entry` as an entry of its own. Empty unless it has just one, which can stand
/// alone.
[[nodiscard]] CallScript fault_alone(const ScriptEntry& entry);
/// Makes each client reconnect after the entry at `place`, which may have cost it its connection.
void reconnect_after(std::size_t place, CallScript& script);

}  // namespace causalcheck
