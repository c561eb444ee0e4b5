#pragma once

#include <vector>

#include "checker/history.h"
#include "harness/store/call_variant.h"
#include "harness/store/verb.h"

namespace causalcheck {

/// The operations of one call, in the order of its steps.
using CallGroup = std::vector<OperationIndex>;

/// The operations of `history` by call, in the order of the calls' starts. The lines that one node
/// lists for one topic at the end are one call.
[[nodiscard]] std::vector<CallGroup> group_by_call(const History& history);

/// The verb of a client's call that was made through `via`.
[[nodiscard]] Verb verb_of(const CallGroup& group, Via via, const History& history);

[[nodiscard]] inline StepAction action_of(const Operation& operation) {
  if (!operation.is_write() || operation.is_drain()) return StepAction::kGet;
  return operation.is_delete ? StepAction::kDelete : StepAction::kPut;
}

}  // namespace causalcheck
