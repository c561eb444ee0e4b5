#pragma once

#include "checker/model/contract.h"
#include "checker/verdict.h"

namespace causalcheck {

/// Checks the claimed guarantees of transactions that `report` has no answer for, such as
/// `read-atomic` and `snapshot-isolation`, in the run of a table.
///
/// The checker of keys does that. It needs each value to identify its write, so this applies only
/// to a run whose writes are all transactions of gets and of puts with distinct values.
void judge_table_transactions(const History& history, const model::Contract& contract,
                              Report& report);

}  // namespace causalcheck
