#pragma once

#include <vector>

#include "checker/model/table_offer.h"
#include "harness/workload/plan/call_script.h"

// The candidates of the shrinker for scripts of the whole API, the most promising first.

namespace causalcheck {

/// `call` with shorter lists, or fewer members of a range.
[[nodiscard]] std::vector<Invocation> smaller_invocations(const Invocation& call);
/// `call` as a plainer verb, outside its namespace, or with smaller numbers.
[[nodiscard]] std::vector<Invocation> plainer_invocations(const Invocation& call);
/// Puts and deletes that do about what `call` does, or else the first way of its verb.
[[nodiscard]] std::vector<Invocation> as_plain_calls(const Invocation& call);

/// `script` with the steps of all committed transactions, then of each, as calls of the store.
[[nodiscard]] std::vector<CallScript> without_transactions(const CallScript& script);
/// `script` with the handles 1, 2, ...
[[nodiscard]] CallScript with_first_handles(CallScript script);

/// `script` with a smaller number in one of the user's own operations, within the range that
/// `offer` gives for it.
[[nodiscard]] std::vector<CallScript> with_smaller_numbers(const CallScript& script,
                                                           const TableOffer& offer);

}  // namespace causalcheck
