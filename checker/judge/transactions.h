#pragma once

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// Judges the transactions of a whole history by the judge of keys (docs/spec/semantics.md,
/// "Transactions"): those guarantees of transactions to which `report` has no objection yet. What
/// could not be decided goes into `report.why`.
void judge_transactions(const History& history, Report& report);

}  // namespace causalcheck
