#pragma once

#include <string>

#include "checker/explain/counterexample.h"
#include "checker/model/model.h"

namespace causalcheck {

/// Gives `made` the links of `failure.chain`, each with its rule, and the text that tells them.
void add_chain_story(const model::Failure& failure, const History& history, Counterexample& made);

/// The clause that follows "C's get("x") returned nothing, ".
[[nodiscard]] std::string missed_cause_clause(const model::Failure& failure,
                                              const History& history);

}  // namespace causalcheck
