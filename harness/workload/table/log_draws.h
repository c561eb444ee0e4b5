#pragma once

#include <cstdint>
#include <string>

#include "harness/workload/table/life_draws.h"

// The scripts of a log. `menu` has commit and read.

namespace causalcheck {

/// Adds random calls of its verbs, with subscribers and faults. `layout` is that of `with.calls`.
void add_log_calls(const ScriptDraws& with, const Variety& variety, const RunLayout& layout);

/// Adds about `length` calls in which each client reads what the last one has committed, then the
/// topic of the cause of that, and answers with a commit of its own.
void add_log_chains(const ScriptDraws& with, std::size_t length);

/// Chooses up to `count` topics.
void choose_topics(const ScriptDraws& with, std::size_t count);

/// Adds ApiVerb::kSettle if the table takes it, and reads of each topic by so many `clients`.
void add_final_log_reads(const ScriptDraws& with, std::uint32_t clients);

}  // namespace causalcheck
