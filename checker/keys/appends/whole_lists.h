#pragma once

#include "checker/keys/appends/appends.h"
#include "checker/keys/judgement.h"

namespace causalcheck::keys {

/// Judges the session guarantees, `causal`, `read-committed`, `read-atomic` and
/// `causal-convergence` by all elements of each list; the others are not applicable.
///
/// A reader has read from the writer of every element, a list must have every append that counts
/// for its reader, and the order of its elements is an order of their transactions.
[[nodiscard]] Verdicts judge_whole_lists(const KeyedHistory& history, const Sources& sources,
                                         const WritesByValue& writes, const Appends& appends);

}  // namespace causalcheck::keys
