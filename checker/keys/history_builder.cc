#include "checker/keys/history_builder.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace causalcheck::keys {
namespace {

/// Sets column[at], which may not be there yet; what lies between is `empty`. A column in which
/// nothing was ever told stays empty.
template <class T>
void tell(std::vector<T>& column, std::size_t at, const T& value, const T& empty) {
  if (value == empty) return;
  if (column.size() <= at) column.resize(at + 1, empty);
  column[at] = value;
}

/// The column with each value where `place` puts it.
template <class Column, class T, class Place>
std::vector<T> moved(const Column& column, std::size_t size, const Place& place, const T& empty) {
  std::vector<T> result;
  if (column.size() == 0) return result;
  result.resize(size, empty);
  for (std::size_t at = 0; at < column.size(); ++at) result[place[at]] = column[at];
  return result;
}

}  // namespace

void HistoryBuilder::add(Transaction transaction, const KeyedOperation& operation,
                         const Details& details) {
  const std::size_t at = operations_.size();
  add(transaction, operation);
  tell(revisions_, at, details.revision, kNoSlot);
  tell(expected_, at, details.expected, kUnconditional);
  tell(lines_, at, details.line, 0U);
  tell(appends_, at, static_cast<char>(details.appends), char{0});
}

void HistoryBuilder::add_list(Transaction transaction, KeyIndex key,
                              std::span<const Value> elements, const Details& details) {
  const auto read = static_cast<OperationIndex>(operations_.size());
  const Value last = elements.empty() ? kNoValue : elements.back();
  add(transaction, {last, key, Action::kRead}, details);
  if (elements.empty() || outcomes_[static_cast<std::uint32_t>(transaction)] != Outcome::kOk)
    return;
  if (lists_of_.size() <= key) lists_of_.resize(key + 1);
  // Most lists begin another one, or go on where it ended: only the longest is kept.
  const auto length = static_cast<std::uint32_t>(elements.size());
  for (auto newest = lists_of_[key].rbegin(); newest != lists_of_[key].rend(); ++newest) {
    const std::uint32_t index = *newest;
    ListRead& known = history_.lists[index];
    const std::size_t common = std::min(known.elements.size(), elements.size());
    if (!std::equal(elements.begin(), elements.begin() + static_cast<std::ptrdiff_t>(common),
                    known.elements.begin())) {
      continue;
    }
    if (elements.size() > common) {
      known.elements.insert(known.elements.end(),
                            elements.begin() + static_cast<std::ptrdiff_t>(common), elements.end());
      known.read = read;
    }
    tell(prefixes_, read, {index, length}, {});
    return;
  }
  lists_of_[key].push_back(static_cast<std::uint32_t>(history_.lists.size()));
  tell(prefixes_, read, {lists_of_[key].back(), length}, {});
  history_.lists.push_back({key, read, {elements.begin(), elements.end()}});
}

void HistoryBuilder::time(Transaction transaction, Position called, Position ended) {
  const auto at = static_cast<std::uint32_t>(transaction);
  called_.resize(std::max<std::size_t>(called_.size(), at + 1), 0);
  ended_.resize(std::max<std::size_t>(ended_.size(), at + 1), kNever);
  called_[at] = called;
  ended_[at] = ended;
}

/// Sorts the transactions by session, in the order in which they began. `index` is the new place of
/// each.
void HistoryBuilder::place_transactions(std::vector<std::uint32_t>& index) {
  std::vector<TransactionIndex>& begin = history_.session_begin;
  begin.assign(history_.sessions.size() + 1, 0);
  for (const SessionIndex session : session_of_) ++begin[session + 1];
  for (std::size_t s = 1; s < begin.size(); ++s) begin[s] += begin[s - 1];
  std::vector<TransactionIndex> next(begin.begin(), begin.end() - 1);
  index.resize(session_of_.size());
  for (std::size_t t = 0; t < index.size(); ++t) index[t] = next[session_of_[t]]++;
}

/// Makes `transaction_of_` the new place of each operation.
void HistoryBuilder::place_operations(const std::vector<std::uint32_t>& index) {
  std::vector<std::uint32_t>& begin = history_.transaction_begin;
  begin.assign(index.size() + 1, 0);
  for (std::uint32_t& transaction : transaction_of_) {
    transaction = index[transaction];
    ++begin[transaction + 1];
  }
  for (std::size_t t = 1; t < begin.size(); ++t) begin[t] += begin[t - 1];
  // `begin` itself counts on, and ends one transaction further.
  for (std::uint32_t& transaction : transaction_of_) transaction = begin[transaction]++;
  for (std::size_t t = begin.size() - 1; t > 0; --t) begin[t] = begin[t - 1];
  begin[0] = 0;
}

KeyedHistory HistoryBuilder::build() && {
  std::vector<std::uint32_t> index;
  place_transactions(index);
  history_.outcomes = moved(outcomes_, index.size(), index, Outcome::kOk);
  history_.called = moved(called_, index.size(), index, Position{0});
  history_.ended = moved(ended_, index.size(), index, kNever);
  place_operations(index);
  const std::size_t size = operations_.size();
  history_.operations = moved(operations_, size, transaction_of_, KeyedOperation{});
  history_.revisions = moved(revisions_, size, transaction_of_, kNoSlot);
  history_.expected = moved(expected_, size, transaction_of_, kUnconditional);
  history_.lines = moved(lines_, size, transaction_of_, 0U);
  history_.appends = moved(appends_, size, transaction_of_, char{0});
  history_.prefixes = moved(prefixes_, size, transaction_of_, ListPrefix{});
  for (ListRead& list : history_.lists) list.read = transaction_of_[list.read];
  if (!std::is_sorted(index.begin(), index.end())) history_.recorded = std::move(index);
  KeyedHistory history = std::move(history_);
  *this = HistoryBuilder();
  return history;
}

}  // namespace causalcheck::keys
