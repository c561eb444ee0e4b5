#include "checker/keys/levels/causal_memory.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "checker/keys/levels/commit_order.h"

namespace causalcheck::keys {
namespace {

// Pairs of a read and a write that may be looked at in one history.
constexpr std::size_t kCausalMemoryWorkMax = 200'000'000;
// What it counts to try one source of a read, for each operation.
constexpr std::size_t kWorkOfATry = 100;

/// The order that one session's reads force on what it knows. Operations are transactions here.
class View {
 public:
  View(const KeyedHistory& history, const Sources& sources,
       const std::vector<std::vector<OperationIndex>>& writes, std::size_t& work_left)
      : history_(history),
        sources_(sources),
        writes_(writes),
        work_left_(work_left),
        forced_(history.transaction_count()),
        known_at_(history.transaction_count(), kNotKnown) {}

  /// The read for which there is no order, if one is found; or kNoOperation.
  OperationIndex judge(SessionIndex session) {
    reads_.clear();
    returned_.clear();
    for (TransactionIndex t = history_.session_begin[session];
         t < history_.session_begin[session + 1]; ++t) {
      const OperationIndex at = history_.transaction_begin[t];
      const bool read = history_.outcomes[t] == Outcome::kOk &&
                        at < history_.transaction_begin[t + 1] &&
                        history_.operations[at].action == Action::kRead;
      if (read &&
          (sources_.is_write(sources_.of[at]) || sources_.of[at] == source::kInitialState)) {
        const bool returned = sources_.is_write(sources_.of[at]) &&
                              !history_.settled(sources_.transaction_of[sources_.of[at]]);
        if (returned) returned_.push_back(static_cast<std::uint32_t>(reads_.size()));
        reads_.push_back(at);
      }
    }
    for (const TransactionIndex t : touched_) forced_[t].clear();
    touched_.clear();
    while (work_left_ > 0) {
      note_known();
      bool changed = false;
      for (std::uint32_t i = 0; i < reads_.size(); ++i) {
        if (!force(i, changed)) return reads_[i];
      }
      if (!changed) break;
    }
    return kNoOperation;
  }

 private:
  static constexpr std::uint32_t kNotKnown = ~std::uint32_t{0};

  /// Calls `visit` for each transaction that comes directly before `t`.
  template <class Visit>
  void each_before(TransactionIndex t, const Visit& visit) const {
    const TransactionIndex first = history_.session_begin[sources_.session_of[t]];
    for (TransactionIndex before = t; before > first;) {
      if (history_.outcomes[--before] != Outcome::kOk) continue;
      visit(before);
      break;
    }
    const OperationIndex at = history_.transaction_begin[t];
    if (at < history_.transaction_begin[t + 1] && sources_.is_write(sources_.of[at])) {
      visit(sources_.transaction_of[sources_.of[at]]);
    }
    for (const TransactionIndex before : forced_[t]) visit(before);
  }

  /// For each transaction the first read before which it comes.
  void note_known() {
    std::fill(known_at_.begin(), known_at_.end(), kNotKnown);
    std::vector<TransactionIndex> open;
    for (std::uint32_t i = 0; i < reads_.size(); ++i) {
      open.push_back(sources_.transaction_of[reads_[i]]);
      while (!open.empty()) {
        const TransactionIndex t = open.back();
        open.pop_back();
        each_before(t, [&](TransactionIndex before) {
          if (known_at_[before] != kNotKnown) return;
          known_at_[before] = i;
          open.push_back(before);
        });
      }
    }
  }

  /// Puts all writes that come before read `i` before the one that it shows. False when one of them
  /// comes after that.
  bool force(std::uint32_t i, bool& changed) {
    const OperationIndex shown = sources_.of[reads_[i]];
    if (!follows_what_came_again(i, changed)) return false;
    const std::vector<OperationIndex>& writes = writes_[history_.operations[reads_[i]].key];
    work_left_ -= std::min(work_left_, writes.size());
    for (const OperationIndex write : writes) {
      const TransactionIndex writer = sources_.transaction_of[write];
      if (write == shown || known_at_[writer] > i) continue;
      if (!sources_.is_write(shown)) return false;
      const TransactionIndex author = sources_.transaction_of[shown];
      if (history_.settled(author) && !put_before(writer, author, changed)) return false;
    }
    return true;
  }

  /// A write that may land again did so just before its reader, at the latest. What the session
  /// reads of the key afterwards came after that. False when it comes before.
  bool follows_what_came_again(std::uint32_t i, bool& changed) {
    const OperationIndex shown = sources_.of[reads_[i]];
    if (!sources_.is_write(shown) || !history_.settled(sources_.transaction_of[shown])) return true;
    for (const std::uint32_t earlier : returned_) {
      if (earlier >= i) break;
      const bool same_key =
          history_.operations[reads_[earlier]].key == history_.operations[reads_[i]].key;
      if (same_key && !put_before(sources_.transaction_of[reads_[earlier]],
                                  sources_.transaction_of[shown], changed)) {
        return false;
      }
    }
    return true;
  }

  /// False when `author` comes before `writer`.
  bool put_before(TransactionIndex writer, TransactionIndex author, bool& changed) {
    std::vector<TransactionIndex>& before = forced_[author];
    if (std::ranges::contains(before, writer)) return true;
    if (comes_before(author, writer)) return false;
    if (before.empty()) touched_.push_back(author);
    before.push_back(writer);
    changed = true;
    return true;
  }

  [[nodiscard]] bool comes_before(TransactionIndex a, TransactionIndex b) {
    std::vector<char> seen(history_.transaction_count(), 0);
    std::vector<TransactionIndex> open{b};
    work_left_ -= std::min(work_left_, seen.size());
    while (!open.empty()) {
      const TransactionIndex t = open.back();
      open.pop_back();
      if (t == a) return true;
      each_before(t, [&](TransactionIndex before) {
        if (seen[before] != 0) return;
        seen[before] = 1;
        open.push_back(before);
      });
    }
    return false;
  }

  const KeyedHistory& history_;
  const Sources& sources_;
  const std::vector<std::vector<OperationIndex>>& writes_;
  std::size_t& work_left_;
  std::vector<OperationIndex> reads_{};
  std::vector<std::uint32_t> returned_{};  // those of `reads_` that show what may land again
  std::vector<std::vector<TransactionIndex>>
      forced_;                               // by transaction: what its reader puts before it
  std::vector<TransactionIndex> touched_{};  // those that have some
  std::vector<std::uint32_t> known_at_;
};

class CausalMemory {
 public:
  CausalMemory(const KeyedHistory& history, const Sources& sources)
      : history_(history),
        sources_(sources),
        writes_(history.key_count()),
        order_(history, sources_),
        view_(history, sources_, writes_, work_left_) {
    for (OperationIndex at = 0; at < history.operations.size(); ++at) {
      if (!history.operations[at].is_read() &&
          history.outcomes[sources.transaction_of[at]] != Outcome::kFail) {
        writes_[history.operations[at].key].push_back(at);
      }
    }
  }

  Judgement judge() {
    if (!order_.exists(Visible::kNothing)) {
      return {Answer::kBreaks, "", Finding{Reason::kCycle, {}, order_.cycle()}};
    }
    const OperationIndex read = find_fault();
    if (read != kNoOperation) return breaks(read);
    if (!explain(0) && work_left_ > 0) return breaks(first_several_);
    if (work_left_ > 0) return {Answer::kHolds, "", std::nullopt};
    return {Answer::kUnknown, "the history is too long for it", std::nullopt};
  }

 private:
  static Judgement breaks(OperationIndex read) {
    return {Answer::kBreaks, "", Finding{Reason::kNoSource, {read}, {}}};
  }

  /// A read for which there is no order, going by the reads with one source.
  OperationIndex find_fault() {
    for (SessionIndex s = 0; s < history_.session_count() && work_left_ > 0; ++s) {
      const OperationIndex read = view_.judge(s);
      if (read != kNoOperation) return read;
    }
    return kNoOperation;
  }

  /// Whether the reads with several sources, from the given one on, can each have one of them.
  bool explain(std::size_t next) {
    while (next < sources_.several.size() &&
           sources_.of[sources_.several[next].read] != source::kSeveral) {
      ++next;
    }
    if (next == sources_.several.size()) return true;
    const Sources::Several& one = sources_.several[next];
    first_several_ = std::min(first_several_, one.read);
    bool explained = false;
    sources_.each_candidate(history_, one, [&](OperationIndex candidate) {
      work_left_ -= std::min(work_left_, kWorkOfATry * history_.operations.size());
      sources_.of[one.read] = candidate;
      explained = work_left_ > 0 && order_.exists(Visible::kNothing) &&
                  find_fault() == kNoOperation && explain(next + 1);
      return !explained && work_left_ > 0;
    });
    sources_.of[one.read] = source::kSeveral;
    return explained;
  }

  const KeyedHistory& history_;
  Sources sources_;                                  // with what is tried
  std::vector<std::vector<OperationIndex>> writes_;  // by key
  std::size_t work_left_ = kCausalMemoryWorkMax;
  CommitOrder order_;
  View view_;
  OperationIndex first_several_ = kNoOperation;
};

}  // namespace

Judgement judge_causal_memory(const KeyedHistory& history, const Sources& sources) {
  for (TransactionIndex t = 0; t < history.transaction_count(); ++t) {
    if (history.transaction_begin[t + 1] - history.transaction_begin[t] > 1) {
      return {Answer::kNotApplicable, "it is defined for single operations only", std::nullopt};
    }
  }
  return CausalMemory(history, sources).judge();
}

}  // namespace causalcheck::keys
