#pragma once

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// Whether each of several nodes has to hold the whole log.
[[nodiscard]] bool replicates_whole_logs(const History& history);

/// The part of convergence that looks at whole logs: an acknowledged message that one node lists
/// in the end has to be listed by every node. Counts the comparisons in `judgement`, and records
/// the first message that is missing.
void compare_replica_logs(const History& history, Judgement& judgement);

}  // namespace causalcheck
