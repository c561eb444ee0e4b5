#pragma once

#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/api_menu.h"
#include "harness/workload/table/argument_draws.h"

namespace causalcheck {

/// Adds the steps of the transaction that the last entry of `script` begins, and its commit or
/// rollback. They keep to model::TransactionRule.
void add_transaction_steps(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                           CallScript& script);

}  // namespace causalcheck
