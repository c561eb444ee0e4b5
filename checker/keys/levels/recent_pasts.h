#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "checker/keys/keyed_history.h"
#include "checker/keys/reads/sources.h"
#include "checker/rows/number_rows.h"

namespace causalcheck::keys {

/// What happened before each transaction, kept only while somebody still has to read from it.
///
/// Transactions are gone through in an order in which nothing comes before what happened before it.
/// A past is one number per session: all its committed transactions below that.
class RecentPasts {
 public:
  RecentPasts(const KeyedHistory& history, const Sources& sources);

  /// Forgets everything, to go through the history once more.
  void start();

  /// `reader` reads from `writer`, which has ended.
  void read(TransactionIndex reader, TransactionIndex writer);
  /// Whether `writer` happened before `reader`, the one that is gone through, as far as it has
  /// read.
  [[nodiscard]] bool knows(TransactionIndex reader, TransactionIndex writer) const;
  /// The end of what happened in session `of` before the one that is gone through in `session`.
  [[nodiscard]] TransactionIndex known(SessionIndex session, SessionIndex of) const {
    return rows_.at(current_[session], of);
  }
  /// `transaction` has read all that it reads.
  void end(TransactionIndex transaction);

 private:
  /// The past of a transaction that others read from; a free one is used again.
  struct Kept {
    NumberRows::Row row{};
    std::uint32_t readers = 0;  // how many have still to come
  };
  void keep_for_unknown(SessionIndex session, TransactionIndex next);
  void keep(TransactionIndex transaction);
  NumberRows::Row& own_row(SessionIndex session);

  const KeyedHistory& history_;
  const Sources& sources_;
  NumberRows rows_{};
  std::vector<TransactionIndex> last_{};    // of each session, of those that committed
  std::vector<NumberRows::Row> current_{};  // of each session
  std::vector<std::uint32_t> uses_{};       // by transaction: how many read from it, then its place
  std::vector<Kept> kept_{};
  std::vector<std::uint32_t> free_{};  // places in kept_
  /// The readers so far of each transaction of unknown outcome.
  std::unordered_map<TransactionIndex, std::vector<TransactionIndex>> readers_{};
};

}  // namespace causalcheck::keys
