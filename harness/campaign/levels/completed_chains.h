#pragma once

#include "harness/run/run.h"

// Causal order across keys is tested only where a chain completes: a client reads a write of
// another one, and then a key that this write depends on. The checker of tables counts such reads
// itself.

namespace causalcheck {

/// Whether `history` is that of a cascade in which no chain completed before the last write.
[[nodiscard]] bool is_cascade_without_chain(const History& history, Scope scope);

/// If the table of `backend` declares the level `causal`, makes the campaign's verdict wait for a
/// run with a completed chain. `result` is of the run with `history`.
void require_completed_chains(Backend& backend, const History& history, RunResult& result);

}  // namespace causalcheck
