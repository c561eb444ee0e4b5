#pragma once

#include <map>
#include <optional>

#include "checker/model/accesses.h"
#include "checker/model/model.h"

// The checks of a table whose reads need not show the latest write. docs/reference/guarantees.md
// defines them.

namespace causalcheck::model {

/// The guarantees that are claimed and apply. `Result::checked` counts what could have broken each.
[[nodiscard]] std::map<Guarantee, Result> check_replicas(const History& history);

/// A session guarantee, or `causal`.
[[nodiscard]] Result check_session_order(Guarantee id, const History& history,
                                         const Contract& contract, const Accesses& accesses);

/// Whether the reads after ApiVerb::kSettle agree, and whether they show any acknowledged write.
[[nodiscard]] Result check_convergence(const History& history, const Accesses& accesses);
[[nodiscard]] Result check_lost_writes(const History& history, const Accesses& accesses);

/// Whether atomic verbs of several clients lost an update.
[[nodiscard]] Result check_lost_updates(const History& history, const Contract& contract,
                                        const Accesses& accesses);

/// The index of ApiVerb::kSettle among the calls, or else their number.
[[nodiscard]] std::size_t settle_in(const History& history);

/// `"a"`, or `"a" of namespace "b"`.
[[nodiscard]] std::string key_text(const AccessedKey& key);

/// Whether a read is possible, and if not the last write that it would have fitted.
struct ReadFit {
  bool is_possible = false;
  std::optional<std::size_t> ruled_out{};
  /// The length of the chain by which the reader knows that. The longest most likely broke.
  std::size_t hops = 0;
};

/// Why `counted` is impossible: a write that `fit_of` rules out, and that would have moved the
/// bound. None if the count is within the bounds.
[[nodiscard]] std::optional<std::size_t> write_behind_count(
    const KeyCount& counted, const Accesses& accesses,
    const std::function<ReadFit(const KeyRead&)>& fit_of);

}  // namespace causalcheck::model
