#pragma once

#include <string>

#include "harness/shrink/scripts/script_trials.h"

// The loss of one key at a kill and the loss of every write shrink to the same three entries, so
// the shrunk run cannot tell them apart. A few further runs can.
namespace causalcheck {

/// Violation::extent for `violation`, which `plan` shows in `history`. It is empty unless that is a
/// wrong result of a map in a folder, whose only faults are kills and power losses.
[[nodiscard]] std::string extent_of_loss(const RunnerSource& runners, const Plan& plan,
                                         const History& history, const Violation& violation);

}  // namespace causalcheck
