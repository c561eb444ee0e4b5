#pragma once

#include "harness/api/api_menu.h"
#include "harness/api/argument_draws.h"
#include "harness/plan/call_script.h"

namespace causalcheck {

/// Adds the steps of the transaction that the last entry of `script` begins, and its commit or
/// rollback. They keep to model::TransactionRule.
void add_transaction_steps(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                           CallScript& script);

}  // namespace causalcheck
