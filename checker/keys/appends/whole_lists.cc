#include "checker/keys/appends/whole_lists.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "checker/keys/isolation/anomalies.h"
#include "checker/keys/isolation/dependency_graph.h"
#include "checker/keys/levels/happens_before.h"

namespace causalcheck::keys {
namespace {

constexpr std::array kOfWholeLists{Guarantee::kReadYourWrites,  Guarantee::kMonotonicReads,
                                   Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads,
                                   Guarantee::kCausal,          Guarantee::kReadCommitted,
                                   Guarantee::kReadAtomic,      Guarantee::kCausalConvergence};

class WholeLists {
 public:
  WholeLists(const KeyedHistory& history, const Sources& sources, const WritesByValue& writes,
             const Appends& appends)
      : history_(history),
        sources_(sources),
        writes_(writes),
        appends_(appends),
        counts_(history.transaction_count()),
        mark_(history.operations.size(), kNone),
        head_of_(history.operations.size(), kNoOperation),
        seen_by_(history.transaction_count(), kNone),
        first_read_(history.transaction_count(), kNoOperation),
        newest_seen_(history.session_count(), {kNone, 0}),
        is_list_(history.key_count(), 0) {}

  Verdicts judge() {
    for (const Guarantee id : kOfWholeLists) verdicts_[id].answer = Answer::kHolds;
    index();
    if (appends_.internal) {
      break_levels_from(Guarantee::kReadCommitted, *appends_.internal);
      if (appends_.internal->reason == Reason::kNotOwnWrite) {
        note(Guarantee::kReadYourWrites, *appends_.internal);
      }
      note(Guarantee::kCausal, *appends_.internal);
    }
    find_write_cycle();
    const DependencyGraph causes = graph(false, true, true);
    std::vector<TransactionIndex> order;
    if (const auto cycle = causes.sort(order)) {
      note(Guarantee::kCausal, named_cycle(causes.steps_of(*cycle)));
      give_up("transactions read from each other in a cycle");
    } else {
      std::erase_if(order, [&](TransactionIndex t) { return counts_[t] == 0; });
      find_missing(order);
    }
    return std::move(verdicts_);
  }

 private:
  static constexpr std::uint32_t kNone = DependencyGraph::kNone;
  // Pairs of a read and a write of its key that may be looked at.
  static constexpr std::size_t kPairsMax = 2'000'000'000;
  /// A write, and the first read of one session that showed it.
  using Sighting = std::pair<OperationIndex, OperationIndex>;

  void note(Guarantee id, const Finding& finding) {
    if (verdicts_[id].answer != Answer::kBreaks) verdicts_[id] = {Answer::kBreaks, "", finding};
  }
  void break_levels_from(Guarantee weakest, const Finding& finding) {
    for (const Guarantee id :
         {Guarantee::kReadCommitted, Guarantee::kReadAtomic, Guarantee::kCausalConvergence}) {
      if (id >= weakest) note(id, finding);
    }
  }
  void give_up(const char* why) {
    for (const Guarantee id : kOfWholeLists) {
      if (verdicts_[id].answer == Answer::kHolds) verdicts_[id] = {Answer::kUnknown, why};
    }
  }

  [[nodiscard]] TransactionIndex transaction_of(OperationIndex at) const {
    return sources_.transaction_of[at];
  }
  [[nodiscard]] SessionIndex session_of(OperationIndex at) const {
    return sources_.session_of[transaction_of(at)];
  }
  /// Calls `visit` with each write of another transaction that `read` shows.
  template <class Visit>
  void each_shown(OperationIndex read, const Visit& visit) const {
    std::span<const OperationIndex> shown = appends_.shown_by(history_, read);
    if (shown.empty() && sources_.is_write(sources_.of[read])) shown = {&sources_.of[read], 1};
    for (const OperationIndex write : shown) {
      if (write != kNoOperation && transaction_of(write) != transaction_of(read)) visit(write);
    }
  }

  void index() {
    for (TransactionIndex t = 0; t < counts_.size(); ++t) {
      counts_[t] = static_cast<char>(history_.outcomes[t] != Outcome::kFail);
    }
    for (OperationIndex at = 0; at < history_.operations.size(); ++at) {
      if (history_.is_append(at)) is_list_[history_.operations[at].key] = 1;
      each_shown(at, [&](OperationIndex write) {
        if (std::exchange(mark_[write], session_of(at)) != session_of(at)) {
          sightings_.emplace_back(write, at);
        }
      });
    }
    std::sort(sightings_.begin(), sightings_.end());
    mark_.assign(mark_.size(), kNone);
    // A delete explains any missing element.
    for (KeyIndex key = 0; key < sources_.deletes.size(); ++key) {
      if (!sources_.deletes[key].empty()) is_list_[key] = 0;
    }
    for (const std::vector<OperationIndex>& list : appends_.writers) {
      for (const OperationIndex write : list) {
        if (write != kNoOperation) head_of_[write] = list.front();
      }
    }
  }

  [[nodiscard]] DependencyGraph graph(bool write_write, bool write_read, bool sessions) const {
    DependencyGraph made(history_, true);
    const auto add = [&](Link why, OperationIndex earlier, OperationIndex later) {
      if (earlier == kNoOperation || later == kNoOperation) return;
      if (transaction_of(earlier) == transaction_of(later)) return;
      made.add({transaction_of(earlier), why, later, earlier}, transaction_of(later));
    };
    if (sessions) made.add_sessions(counts_);
    for (const std::vector<OperationIndex>& list : appends_.writers) {
      for (std::size_t at = 1; at < list.size() && write_write; ++at) {
        add(Link::kWriteWrite, list[at - 1], list[at]);
      }
    }
    if (!write_read) return made;
    for (const auto& [write, read] : sightings_) add(Link::kReadFrom, write, read);
    for (OperationIndex at = 0; at < history_.operations.size() && !sessions; ++at) {
      if (sources_.is_write(sources_.of[at])) add(Link::kReadFrom, sources_.of[at], at);
    }
    return made;
  }

  /// G0 and G1c, with as few kinds of edges as will do.
  void find_write_cycle() {
    if (!graph(true, true, true).find_cycle()) return;
    for (const auto& [write_read, sessions] :
         {std::pair{false, false}, std::pair{true, false}, std::pair{true, true}}) {
      const DependencyGraph made = graph(true, write_read, sessions);
      if (const auto cycle = made.find_cycle()) {
        return break_levels_from(Guarantee::kReadCommitted, named_cycle(made.steps_of(*cycle)));
      }
    }
  }

  void find_missing(const std::vector<TransactionIndex>& order) {
    std::vector<HappensBefore::Pair> also;
    also.reserve(sightings_.size());
    for (const auto& [write, read] : sightings_) {
      also.emplace_back(transaction_of(read), transaction_of(write));
    }
    std::sort(also.begin(), also.end());
    HappensBefore past(history_, sources_, order, also);
    if (past.is_too_large()) return give_up("there are too many sessions for so long a history");
    for (SessionIndex s = 0; s < history_.session_count(); ++s) {
      past.forget(known_);
      for (auto t = history_.session_begin[s]; t < history_.session_begin[s + 1]; ++t) {
        if (history_.outcomes[t] != Outcome::kOk) continue;
        walk(t, past);
        past.learn_own(known_, t);
        if (pairs_ > kPairsMax) return give_up("the lists are too long to compare them all");
      }
    }
  }

  void walk(TransactionIndex t, HappensBefore& past) {
    const OperationIndex begin = history_.transaction_begin[t];
    const OperationIndex end = history_.transaction_begin[t + 1];
    const SessionIndex session = sources_.session_of[t];
    for (OperationIndex at = end; at > begin; --at) {
      each_shown(at - 1,
                 [&](OperationIndex write) { first_read_[transaction_of(write)] = at - 1; });
    }
    for (OperationIndex at = begin; at < end; ++at) {
      each_shown(at, [&](OperationIndex write) {
        auto& [reader, newest] = newest_seen_[session_of(write)];
        newest = std::exchange(reader, session) == session ? std::max(newest, write) : write;
        const TransactionIndex writer = transaction_of(write);
        if (std::exchange(seen_by_[writer], session) != session && !past.knows(known_, writer)) {
          past.learn(known_, writer);
        }
      });
      const KeyedOperation& operation = history_.operations[at];
      if (operation.action == Action::kRead && is_list_[operation.key] != 0) check(at, past);
    }
  }

  void check(OperationIndex read, const HappensBefore& past) {
    const std::span<const OperationIndex> shown = appends_.shown_by(history_, read);
    if (shown.empty() && history_.operations[read].value != kNoValue) return;
    for (const OperationIndex write : shown) {
      if (write == kNoOperation) return;  // it may be any of the missing ones
      mark_[write] = read;
    }
    const bool was_replaced = !shown.empty() && !history_.is_append(shown.front());
    const TransactionIndex reader = transaction_of(read);
    for (const WritesByValue::Write& write : writes_.of(history_.operations[read].key)) {
      ++pairs_;
      const TransactionIndex writer = transaction_of(write.at);
      if (mark_[write.at] == read || writer == reader || counts_[writer] == 0) continue;
      if (!is_read_by(reader, writer) && !past.before(writer, reader) &&
          seen_by_[writer] != session_of(read)) {
        continue;
      }
      if (!was_replaced || comes_after_put(write.at, shown.front(), past)) {
        blame(read, write.at, past);
      }
    }
  }

  [[nodiscard]] bool is_read_by(TransactionIndex reader, TransactionIndex writer) const {
    return first_read_[writer] != kNoOperation && transaction_of(first_read_[writer]) == reader;
  }
  [[nodiscard]] bool comes_after_put(OperationIndex write, OperationIndex put,
                                     const HappensBefore& past) const {
    if (transaction_of(write) == transaction_of(put)) return put < write;
    return head_of_[write] == put || past.before(transaction_of(put), transaction_of(write));
  }
  /// The last write of `author` that `reader` has seen; 0 if none.
  [[nodiscard]] OperationIndex newest_seen(SessionIndex reader, SessionIndex author) const {
    return newest_seen_[author].first == reader ? newest_seen_[author].second : 0;
  }

  /// `write` happened before the transaction of `read`, whose list lacks it.
  void blame(OperationIndex read, OperationIndex write, const HappensBefore& past) {
    const Finding finding{Reason::kMissingAppend, {read, write}};
    const TransactionIndex writer = transaction_of(write);
    const SessionIndex session = session_of(read);
    const bool committed = history_.outcomes[writer] == Outcome::kOk;
    const bool is_own = committed && session_of(write) == session && write < read;
    const bool is_read_here = is_read_by(transaction_of(read), writer);
    break_levels_from(is_read_here && first_read_[writer] <= read ? Guarantee::kReadCommitted
                      : is_read_here || is_own                    ? Guarantee::kReadAtomic
                                                                  : Guarantee::kCausalConvergence,
                      finding);
    if (seen_by_[writer] != session && !past.knows(known_, writer)) return;
    note(Guarantee::kCausal, finding);
    if (is_own) note(Guarantee::kReadYourWrites, finding);
    if (committed && transaction_of(newest_seen(session, session_of(write))) > writer) {
      note(Guarantee::kMonotonicWrites, finding);
    }
    for (auto seen = std::lower_bound(sightings_.begin(), sightings_.end(), Sighting{write, 0});
         seen != sightings_.end() && seen->first == write; ++seen, ++pairs_) {
      const SessionIndex witness = session_of(seen->second);
      if (witness == session && seen->second < read) note(Guarantee::kMonotonicReads, finding);
      if (seen->second < newest_seen(session, witness)) {
        note(Guarantee::kWritesFollowReads, finding);
      }
    }
  }

  const KeyedHistory& history_;
  const Sources& sources_;
  const WritesByValue& writes_;
  const Appends& appends_;
  std::vector<char> counts_;                // by transaction: it was not aborted
  std::vector<std::uint32_t> mark_;         // by write: the last session or read that showed it
  std::vector<OperationIndex> head_of_;     // by write: the first element of a list that shows it
  std::vector<SessionIndex> seen_by_;       // by transaction: the last session that read from it
  std::vector<OperationIndex> first_read_;  // by transaction: the first read of its last reader
  std::vector<std::pair<SessionIndex, OperationIndex>> newest_seen_;  // by author
  std::vector<char> is_list_;                                         // by key
  std::vector<Sighting> sightings_{};                                 // sorted
  HappensBefore::Row known_{};  // what the session knows before the current read
  std::size_t pairs_ = 0;
  Verdicts verdicts_{};
};

}  // namespace

Verdicts judge_whole_lists(const KeyedHistory& history, const Sources& sources,
                           const WritesByValue& writes, const Appends& appends) {
  return WholeLists(history, sources, writes, appends).judge();
}

}  // namespace causalcheck::keys
