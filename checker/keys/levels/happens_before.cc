#include "checker/keys/levels/happens_before.h"

#include <algorithm>
#include <cstddef>

namespace causalcheck::keys {
namespace {

constexpr std::size_t kBytesMax = std::size_t{2} << 30U;

}  // namespace

HappensBefore::HappensBefore(const KeyedHistory& history, const Sources& sources,
                             const std::vector<TransactionIndex>& order,
                             const std::vector<Pair>& also)
    : HappensBefore(history, sources, order, also, std::vector<char>(history.session_count(), 1)) {}

HappensBefore::HappensBefore(const KeyedHistory& history, const Sources& sources,
                             const std::vector<TransactionIndex>& order,
                             const std::vector<Pair>& also, const std::vector<char>& followed)
    : history_(history), sources_(sources), root_(history.transaction_count(), 0) {
  std::uint32_t columns = 0;
  for (const char is_followed : followed)
    column_.push_back(is_followed != 0 ? columns++ : kNotFollowed);
  rows_.reset(columns, 0);
  // The row with which each session's next transaction begins.
  std::vector<Row> current(history.session_count());
  for (const TransactionIndex t : order) {
    const SessionIndex session = sources.session_of[t];
    const bool committed = history.outcomes[t] == Outcome::kOk;
    Row before = committed ? current[session] : Row{root_[t], 0};
    Row row;
    bool learned = false;
    const auto comes_after = [&](TransactionIndex other) {
      if (other == t) return;
      if (history.outcomes[other] != Outcome::kOk) {
        after_unknown_.emplace_back(other, t);
      } else if (sources.session_of[other] == session ||
                 known(before, sources.session_of[other]) > other) {
        return;  // known already, with all that happened before it
      }
      if (!learned) rows_.copy(row, before);
      learned = true;
      learn(row, other);
    };
    for (OperationIndex at = history.transaction_begin[t]; at < history.transaction_begin[t + 1];
         ++at) {
      if (sources.is_write(sources.of[at])) comes_after(sources.transaction_of[sources.of[at]]);
    }
    for (auto pair = std::lower_bound(also.begin(), also.end(), Pair{t, 0});
         pair != also.end() && pair->first == t; ++pair) {
      comes_after(pair->second);
    }
    if (rows_.bytes() > kBytesMax) {
      is_too_large_ = true;
      return;
    }
    if (learned) before = row;
    root_[t] = before.root;
    if (!committed) continue;
    current[session] = before;
    // Those of unknown outcome come after this one, and nothing of their session after them.
    for (TransactionIndex next = t + 1;
         next < history.session_begin[session + 1] && history.outcomes[next] != Outcome::kOk;
         ++next) {
      root_[next] = before.root;
    }
  }
  std::sort(after_unknown_.begin(), after_unknown_.end());
}

void HappensBefore::learn(Row& row, TransactionIndex transaction) {
  rows_.merge(row, {root_[transaction], 0});
  // A row says nothing of its own session: all that committed there before.
  const bool committed = history_.outcomes[transaction] == Outcome::kOk;
  raise(row, sources_.session_of[transaction], transaction + (committed ? 1U : 0U));
}

bool HappensBefore::knows(Row row, TransactionIndex transaction) const {
  if (history_.outcomes[transaction] == Outcome::kOk) {
    return known(row, sources_.session_of[transaction]) > transaction;
  }
  for (auto at =
           std::lower_bound(after_unknown_.begin(), after_unknown_.end(), Pair{transaction, 0});
       at != after_unknown_.end() && at->first == transaction; ++at) {
    if (known(row, sources_.session_of[at->second]) > at->second) return true;
  }
  return false;
}

bool HappensBefore::before(TransactionIndex a, TransactionIndex b) const {
  if (history_.outcomes[a] == Outcome::kOk) return known(b, sources_.session_of[a]) > a;
  for (auto at = std::lower_bound(after_unknown_.begin(), after_unknown_.end(), Pair{a, 0});
       at != after_unknown_.end() && at->first == a; ++at) {
    if (at->second == b || before(at->second, b)) return true;
  }
  return false;
}

}  // namespace causalcheck::keys
