#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "checker/keys/keyed_history.h"
#include "checker/keys/reads/sources.h"

namespace causalcheck::keys {

/// Answers whether a writer happened before a reader by searching backwards from the reader.
///
/// Transactions are visited in an order that respects happens-before. Each keeps only the position
/// of the latest writer in its past, and the search stops at the position of the writer in
/// question. So the cost depends on how stale reads are, and not on the number of sessions. Once it
/// is more than the vector clocks of RecentPasts would cost, the search gives up.
class NearbyPasts {
 public:
  static constexpr TransactionIndex kNoTransaction = ~TransactionIndex{0};

  NearbyPasts(const KeyedHistory& history, const Sources& sources)
      : history_(history), sources_(sources) {}

  /// Forgets everything, to go through the history once more.
  void start();
  /// Visits `reader`. `before` is the previous committed transaction of its session, if any.
  void visit(TransactionIndex reader, TransactionIndex before);
  /// Whether `writer`, which was visited earlier, happened before the current reader.
  [[nodiscard]] bool knows(TransactionIndex writer) {
    return visited_[writer].latest_writer <= horizon_ && search(writer);
  }

  void give_up() { steps_left_ = 0; }
  /// If so, the answers of this pass mean nothing.
  [[nodiscard]] bool gave_up() const { return steps_left_ == 0; }

 private:
  struct Visited {
    std::uint32_t latest_writer = 0;  // its position from 1, the transaction itself included
    TransactionIndex before = kNoTransaction;
    TransactionIndex reached_from = kNoTransaction;  // the last reader whose search found it
  };
  template <class Visit>
  void each_cause(TransactionIndex transaction, const Visit& visit) const;
  bool search(TransactionIndex writer);

  const KeyedHistory& history_;
  const Sources& sources_;
  std::vector<Visited> visited_{};  // by transaction
  std::uint32_t position_ = 0;
  TransactionIndex reader_ = 0;
  std::uint32_t horizon_ = 0;  // the latest writer in the reader's past
  std::vector<std::pair<std::uint32_t, TransactionIndex>> frontier_{};  // a heap, by latest writer
  std::size_t steps_left_ = 0;
};

}  // namespace causalcheck::keys
