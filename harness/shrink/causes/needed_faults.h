#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/shrink/scripts/script_shrinker.h"

// Most bugs that need a fault show as the same wrong read. What tells them apart is the kinds of
// fault that are left in the shrunk run.
namespace causalcheck {

/// Whether `history` of `backend` is of a table with faults that replay exactly: all of them on a
/// simulated network or in a folder, and elsewhere the points. Chance would decide which others are
/// left. A cluster is too slow for the search.
[[nodiscard]] bool can_name_faults(const History& history, Backend& backend);

/// Violation::needed_faults for a shrunk run. Users store their fingerprints. None where only
/// points count, and the run has none.
[[nodiscard]] std::optional<std::vector<std::string>> faults_left_in(const History& history);

/// Shrinks `failed` for each of its violations that has no cause of its own, and sets their needed
/// faults. It stops early for one that `is_familiar`. Returns whether it made any run.
bool name_needed_faults(const RunnerSource& runners, const ShrinkOptions& options,
                        const std::function<bool(const Violation&)>& is_familiar,
                        FailedScript& failed);

}  // namespace causalcheck
