#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "checker/keys/keyed_history.h"
#include "checker/keys/reads/sources.h"
#include "checker/rows/number_rows.h"

namespace causalcheck::keys {

/// What happened before each transaction: session order and reads from their one source.
///
/// Of each session it keeps how far its committed transactions are known, one row of such numbers
/// for each transaction that learned something. A transaction of unknown outcome happened before
/// those that read from it, and what these happened before.
class HappensBefore {
 public:
  /// One transaction, and one that comes before it.
  using Pair = std::pair<TransactionIndex, TransactionIndex>;
  using Row = NumberRows::Row;

  /// `order` has every transaction that was not aborted after all that happened before it. `also`,
  /// sorted, is added to what happened before.
  HappensBefore(const KeyedHistory& history, const Sources& sources,
                const std::vector<TransactionIndex>& order, const std::vector<Pair>& also = {});
  /// Follows only the sessions that `followed` marks, and costs accordingly. What another session
  /// did happened before nothing outside it.
  HappensBefore(const KeyedHistory& history, const Sources& sources,
                const std::vector<TransactionIndex>& order, const std::vector<Pair>& also,
                const std::vector<char>& followed);

  /// Whether it took more memory than a computer can be expected to have: many sessions in a long
  /// history. Then it says nothing.
  [[nodiscard]] bool is_too_large() const { return is_too_large_; }

  [[nodiscard]] bool before(TransactionIndex a, TransactionIndex b) const;
  /// The end of what happened in `session` before `transaction`.
  [[nodiscard]] TransactionIndex known(TransactionIndex transaction, SessionIndex session) const {
    return sources_.session_of[transaction] == session ? transaction
                                                       : known(Row{root_[transaction], 0}, session);
  }

  // Somebody else's knowledge, in a row that knows nothing at first.
  void forget(Row& row) { rows_.clear(row); }
  /// Adds `transaction` and what happened before it.
  void learn(Row& row, TransactionIndex transaction);
  /// Adds what a committed transaction's own session had done, and itself.
  void learn_own(Row& row, TransactionIndex transaction) {
    raise(row, sources_.session_of[transaction], transaction + 1);
  }
  [[nodiscard]] TransactionIndex known(Row row, SessionIndex session) const {
    return column_[session] == kNotFollowed ? 0 : rows_.at(row, column_[session]);
  }
  /// Whether `transaction` is in `row`.
  [[nodiscard]] bool knows(Row row, TransactionIndex transaction) const;

 private:
  static constexpr std::uint32_t kNotFollowed = ~std::uint32_t{0};

  void raise(Row& row, SessionIndex session, TransactionIndex end) {
    if (column_[session] != kNotFollowed) rows_.raise(row, column_[session], end);
  }

  const KeyedHistory& history_;
  const Sources& sources_;
  NumberRows rows_{};
  std::vector<std::uint32_t> column_{};  // by session: its entry in a row
  std::vector<std::uint32_t> root_;      // by transaction: its row
  bool is_too_large_ = false;
  /// Transactions of unknown outcome, and those that come directly after each; sorted.
  std::vector<Pair> after_unknown_{};
};

}  // namespace causalcheck::keys
