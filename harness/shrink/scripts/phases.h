#pragma once

#include <cstddef>

#include "harness/shrink/scripts/script_edits.h"

// The first pass on the failure of a long life, which has thousands of writes in calls of all
// kinds.
//
// Deleting such calls one by one would take thousands of long runs. So this pass drops the reads,
// whole verbs and whole phases. It then spells out bulk writes and transactions as puts and
// deletes. That may add calls, but the later passes shrink a row of puts by its count, and it is
// printed as one line.

namespace causalcheck {

/// Nearly all runs that write more keys are long lives.
inline constexpr std::size_t kKeysOfAShortRun = 160;

/// The number of different keys that the writes of `script` name.
[[nodiscard]] std::size_t keys_written_in(const CallScript& script);

/// `best` ends with the call that fails, and no calls overlap. `attempt` replaces
/// it. Leaves a script with few keys alone.
void shrink_by_phases(const CallScript& best, const TryScript& attempt);

}  // namespace causalcheck
