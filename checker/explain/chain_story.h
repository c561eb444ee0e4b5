#pragma once

#include <string>
#include <vector>

#include "checker/explain/counterexample.h"
#include "checker/model/model.h"

namespace causalcheck {

/// A call on the way from a write to the read that misses it.
struct ChainCall {
  std::string client{};
  std::string text{};  // get("a"), without its result
  Position start = 0;
  ApiVerb verb = ApiVerb::kGet;
};

/// Gives `made` the links of `chain`, each with its rule, and the text that tells them.
void add_chain_story(const std::vector<ChainCall>& chain, Counterexample& made);

[[nodiscard]] std::vector<ChainCall> chain_of(const model::Failure& failure,
                                              const History& history);

/// The shortest way by P1 and P2 from the write that `read` misses to that read. Empty if
/// `violation` is not one of causal order.
[[nodiscard]] std::vector<OperationIndex> chain_of(const Violation& violation, OperationIndex read,
                                                   const History& history);

/// The clause that follows "C's get("x") returned nothing, ".
[[nodiscard]] std::string missed_cause_clause(const ChainCall& cause);

}  // namespace causalcheck
