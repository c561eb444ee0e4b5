#pragma once

#include "harness/workload/table/life_draws.h"

// The calls of runs that are checked against the user's own model.

namespace causalcheck {

/// Whether the model has `verb` too, and a correct store has only one answer to it.
[[nodiscard]] bool mixes_with_operations(ApiVerb verb, const ApiMenu& menu, bool overlaps);

/// Chooses operations, those whose results they take, and verbs that mix with them.
void choose_operations(const ScriptDraws& with, bool overlaps);

/// Adds calls that show the state of the store: of each operation that only reads, or else of a few
/// others, and of the model's verbs that read.
void add_reads_of_state(const ScriptDraws& with);

}  // namespace causalcheck
