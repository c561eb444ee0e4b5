#pragma once

#include <cstddef>

#include "harness/shrink/scripts/script_edits.h"

// Shrinks a table's failure that needs many keys, as a split of a node or a full index does.
//
// Deleting calls one by one takes a run for each, and mostly fails: with one key less, another key
// is the one that gets lost. So these passes drop whole kinds of calls, gather the puts in one
// sorted fill, and then bisect the number of keys while they read all keys back.

namespace causalcheck {

/// `best` is the script that `attempt` replaces, with its calls marked.
void shrink_long_script(const CallScript& best, const TryScript& attempt);

/// Tries to drop each call of the verbs that have only a few, which a sample would miss, and the
/// row of other calls before it.
void drop_rare_calls(const CallScript& best, const TryScript& attempt);

/// Whether a pass has gained enough. A long script has to lose a fiftieth, and any other only has
/// to change. An empty `before` stands for the first pass.
[[nodiscard]] bool is_worth_another_pass(const CallScript& before, const CallScript& after);

/// Whether these entries are so small a part of a long row of puts that a run is wasted on them.
[[nodiscard]] bool is_sliver_of_fill(const CallScript& script, std::size_t first,
                                     std::size_t count);

}  // namespace causalcheck
