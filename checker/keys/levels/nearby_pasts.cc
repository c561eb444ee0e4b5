#include "checker/keys/levels/nearby_pasts.h"

#include <algorithm>

namespace causalcheck::keys {

void NearbyPasts::start() {
  // A step of the search costs about as much as merging this many entries of two vector clocks.
  constexpr std::size_t kEntriesOfAStep = 32;
  visited_.assign(history_.transaction_count(), {});
  position_ = 0;
  steps_left_ = history_.operations.size() * (history_.session_count() / kEntriesOfAStep + 1) + 1;
}

template <class Visit>
void NearbyPasts::each_cause(TransactionIndex transaction, const Visit& visit) const {
  if (visited_[transaction].before != kNoTransaction) visit(visited_[transaction].before);
  for (OperationIndex at = history_.transaction_begin[transaction];
       at < history_.transaction_begin[transaction + 1]; ++at) {
    if (!sources_.is_write(sources_.of[at])) continue;
    const TransactionIndex writer = sources_.transaction_of[sources_.of[at]];
    if (writer != transaction) visit(writer);
  }
}

void NearbyPasts::visit(TransactionIndex reader, TransactionIndex before) {
  reader_ = reader;
  visited_[reader].before = before;
  horizon_ = 0;
  each_cause(reader, [&](TransactionIndex cause) {
    horizon_ = std::max(horizon_, visited_[cause].latest_writer);
  });
  const auto first = sources_.of.begin() + history_.transaction_begin[reader];
  const auto end = sources_.of.begin() + history_.transaction_begin[reader + 1];
  ++position_;
  visited_[reader].latest_writer =
      std::find(first, end, source::kFinal) != end ? position_ : horizon_;
  frontier_.assign(1, {horizon_, reader});
}

bool NearbyPasts::search(TransactionIndex writer) {
  const Visited& wanted = visited_[writer];
  while (wanted.reached_from != reader_ && steps_left_ > 0 && !frontier_.empty() &&
         frontier_.front().first >= wanted.latest_writer) {
    std::pop_heap(frontier_.begin(), frontier_.end());
    const TransactionIndex next = frontier_.back().second;
    frontier_.pop_back();
    each_cause(next, [&](TransactionIndex cause) {
      if (steps_left_ > 0) --steps_left_;
      if (std::exchange(visited_[cause].reached_from, reader_) == reader_) return;
      frontier_.emplace_back(visited_[cause].latest_writer, cause);
      std::push_heap(frontier_.begin(), frontier_.end());
    });
  }
  return wanted.reached_from == reader_;
}

}  // namespace causalcheck::keys
