#pragma once

#include "harness/workload/table/life_draws.h"

// The calls of runs that are checked against the user's own model.

namespace causalcheck {

/// Without real time, or against a reference, the search grows too fast for longer runs.
constexpr std::size_t kSearchedCallsMax = 14;

struct OperationRun {
  bool is_searched = false;  // its calls may have several orders or outcomes
  bool has_room = false;     // for reads of the state
};

/// Draws the clients of `layout`, and makes it as short as the check of its calls needs.
[[nodiscard]] OperationRun fit_operation_run(const ScriptDraws& with, bool is_sequential,
                                             RunLayout& layout);
/// Adds the calls of that run, once it has its keys.
void add_operation_calls(const ScriptDraws& with, const OperationRun& run, bool overlaps);

/// Whether the model has `verb` too, and a correct store has only one answer to it.
[[nodiscard]] bool mixes_with_operations(ApiVerb verb, const ApiMenu& menu, bool overlaps);

/// Adds calls that show the state of the store: of each operation that only reads, or else of a few
/// others, and of the model's verbs that read.
void add_reads_of_state(const ScriptDraws& with);

}  // namespace causalcheck
