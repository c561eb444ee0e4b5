#pragma once

#include "harness/workload/table/life_draws.h"

// Draws the runs in which clients repeat conflicting calls in tight loops
// (docs/reference/tables.md#contention).

namespace causalcheck {

/// Whether the store of `menu` gets such runs.
[[nodiscard]] bool has_bursts(const ApiMenu& menu);
/// Whether some of them close it meanwhile.
[[nodiscard]] bool has_closing_bursts(const ApiMenu& menu);

/// Chooses keys, values and methods, and appends the calls. The plan has no faults, and two clients
/// or more.
void add_bursts(const ScriptDraws& with);
void add_closing_bursts(const ScriptDraws& with);

}  // namespace causalcheck
