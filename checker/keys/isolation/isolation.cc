#include "checker/keys/isolation/isolation.h"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <set>
#include <utility>

#include "checker/keys/isolation/anomalies.h"
#include "checker/keys/isolation/order_search.h"
#include "checker/keys/levels/likely.h"

namespace causalcheck::keys {
namespace {

using Bindings = VersionChains::Bindings;
using Retried = VersionChains::Retried;

GraphShape shape_of(Guarantee level) {
  switch (level) {
    case Guarantee::kSerializable:
      return {true, Ordered::kNot};
    case Guarantee::kStrongSessionSnapshotIsolation:
      return {false, Ordered::kBySession};
    case Guarantee::kStrongSessionSerializable:
      return {true, Ordered::kBySession};
    case Guarantee::kStrongSnapshotIsolation:
      return {false, Ordered::kByRealTime};
    case Guarantee::kStrictSerializable:
      return {true, Ordered::kByRealTime};
    default:
      return {false, Ordered::kNot};
  }
}

/// All transactions in the order in which they probably committed.
std::vector<TransactionIndex> likely_commits(const KeyedHistory& history) {
  if (history.called.empty()) return likely_order(history);
  std::vector<TransactionIndex> order(history.transaction_count());
  std::iota(order.begin(), order.end(), 0U);
  std::stable_sort(order.begin(), order.end(), [&](TransactionIndex a, TransactionIndex b) {
    return history.ended[a] < history.ended[b];
  });
  return order;
}

/// Searches the sources of reads that have several, and for each choice the order of versions.
class WitnessSearch {
 public:
  WitnessSearch(const IndexedHistory& indexed, GraphShape shape, Retried retried,
                std::size_t steps_max)
      : indexed_(indexed),
        history_(indexed.history),
        shape_(shape),
        retried_(retried),
        likely_(likely_commits(history_)),
        place_(likely_.size()),
        steps_left_(steps_max +
                    kStepsOfAnOperation * (history_.operations.size() + likely_.size())) {
    for (std::uint32_t at = 0; at < likely_.size(); ++at) place_[likely_[at]] = at;
  }

  Answer run() {
    const Trial first = attempt({});
    refuted_ = first.order;
    if (first.answer != Answer::kHolds || first.unexplained == kNoOperation) return first.answer;
    return explain(first);
  }

  /// After run() has answered kBreaks.
  [[nodiscard]] Finding finding() const {
    if (blamed_ != kNoOperation) return {Reason::kNoSource, {blamed_}};
    const Bindings none;
    const VersionChains chains(indexed_, none, retried_);
    if (chains.fault()) return *chains.fault();
    if (auto certain = find_certain_anomaly(chains, shape_)) return *std::move(certain);
    return {Reason::kCycle, {}, refuted_.cycle, {}, Anomaly::kNoVersionOrder, refuted_.otherwise};
  }

  /// After run() has answered kUnknown.
  [[nodiscard]] const char* why_unknown() const {
    return blamed_ != kNoOperation
               ? "too many reads could show several versions; write unique values, and do not "
                 "delete"
               : "the order of versions is not known; record revisions, append to lists, or read "
                 "each key before writing it";
  }

 private:
  static constexpr std::size_t kStepsOfAnOperation = 64;

  struct Trial {
    Answer answer = Answer::kBreaks;  // going by the reads that have one source or a binding
    SearchedOrder order{};
    OperationIndex unexplained =
        kNoOperation;                       // the first other read that the witness does not fit
    std::vector<OperationIndex> sources{};  // of that read, the likeliest last
  };

  Trial attempt(const Bindings& bindings) {
    if (steps_left_ == 0) return {Answer::kUnknown};
    steps_left_ -= std::min(steps_left_, 2 * history_.operations.size());
    const VersionChains chains(indexed_, bindings, retried_);
    if (chains.fault() || chains.lost_update()) return {};
    DependencyGraph graph = chains.graph(shape_);
    // A cycle of facts would otherwise be met only after all the deadlocks before it.
    if (chains.chains().size() > history_.key_count() && graph.find_cycle()) return {};
    Trial trial;
    trial.order = search_order(indexed_.sources, chains, graph, likely_, steps_left_);
    trial.answer = trial.order.answer;
    const std::vector<DependencyGraph::Node> witness = std::move(trial.order.order);
    if (trial.answer != Answer::kHolds || chains.open_reads().empty()) return trial;
    trial.unexplained = first_unexplained(chains, graph, witness);
    if (trial.unexplained == kNoOperation) return trial;
    chains.find_sources(trial.unexplained, trial.sources);
    std::stable_sort(trial.sources.begin(), trial.sources.end(),
                     [&](OperationIndex a, OperationIndex b) {
                       return distance(trial.unexplained, a) > distance(trial.unexplained, b);
                     });
    return trial;
  }

  /// How unlikely it is that `read` saw `version`.
  [[nodiscard]] std::uint64_t distance(OperationIndex read, OperationIndex version) const {
    const TransactionIndex reader = indexed_.sources.transaction_of[read];
    if (version == source::kInitialState) return place_[reader] + 1;
    const TransactionIndex writer = indexed_.sources.transaction_of[version];
    const auto apart = static_cast<std::uint64_t>(
        std::abs(std::int64_t{place_[reader]} - std::int64_t{place_[writer]}));
    const bool is_late = indexed_.sources.lateness(history_, read, version) != 0;
    return apart + (is_late ? likely_.size() : 0);
  }

  /// Replays the witness.
  [[nodiscard]] OperationIndex first_unexplained(
      const VersionChains& chains, const DependencyGraph& graph,
      const std::vector<DependencyGraph::Node>& witness) const {
    const std::vector<OperationIndex>& open = chains.open_reads();
    std::vector<OperationIndex> latest(history_.key_count(), source::kInitialState);
    for (const DependencyGraph::Node node : witness) {
      const TransactionIndex t = graph.transaction_of(node);
      if (t == DependencyGraph::kNone) continue;
      const OperationIndex begin = history_.transaction_begin[t];
      const OperationIndex end = history_.transaction_begin[t + 1];
      for (auto read = std::lower_bound(open.begin(), open.end(), begin);
           node == graph.begin(t) && read != open.end() && *read < end; ++read) {
        if (!chains.fits(*read, latest[history_.operations[*read].key])) return *read;
      }
      if (retried_ == Retried::kLeftOut && !history_.settled(t)) continue;
      for (OperationIndex at = begin; at < end && node == DependencyGraph::commit(t); ++at) {
        if (indexed_.sources.of[at] == source::kFinal) latest[history_.operations[at].key] = at;
      }
    }
    return kNoOperation;
  }

  /// Depth-first: binds the first unexplained read to each of its sources in turn.
  Answer explain(const Trial& first) {
    Bindings bindings;
    std::vector<Trial> open{first};
    std::vector<std::vector<OperationIndex>> untried{first.sources};
    std::set<OperationIndex> tried_alone{first.unexplained};
    blamed_ = first.unexplained;
    while (!open.empty()) {
      const OperationIndex read = open.back().unexplained;
      if (untried.back().empty()) {
        if (tried_alone.insert(read).second && has_no_source(open.back())) {
          blamed_ = read;
          break;
        }
        bindings.erase(read);
        open.pop_back();
        untried.pop_back();
        continue;
      }
      bindings[read] = untried.back().back();
      untried.back().pop_back();
      Trial trial = attempt(bindings);
      if (trial.answer == Answer::kBreaks) continue;
      if (trial.unexplained == kNoOperation) return trial.answer;
      untried.push_back(trial.sources);
      open.push_back(std::move(trial));
    }
    return Answer::kBreaks;
  }

  /// Whether no source fits the read of `trial`, whatever the other open reads saw.
  bool has_no_source(const Trial& trial) {
    return std::all_of(trial.sources.rbegin(), trial.sources.rend(), [&](OperationIndex version) {
      return attempt({{trial.unexplained, version}}).answer == Answer::kBreaks;
    });
  }

  const IndexedHistory& indexed_;
  const KeyedHistory& history_;
  GraphShape shape_;
  Retried retried_;
  std::vector<TransactionIndex> likely_;
  std::vector<std::uint32_t> place_;  // by transaction, in `likely_`
  std::size_t steps_left_;
  SearchedOrder refuted_{};
  OperationIndex blamed_ = kNoOperation;  // a read with several sources
};

bool may_land_twice(const IndexedHistory& indexed) {
  for (OperationIndex at = 0; at < indexed.history.operations.size(); ++at) {
    const TransactionIndex t = indexed.sources.transaction_of[at];
    if (!indexed.history.operations[at].is_read() && !indexed.history.settled(t) &&
        indexed.history.outcomes[t] != Outcome::kFail) {
      return true;
    }
  }
  return false;
}

Judgement judge_shape(const IndexedHistory& indexed, GraphShape shape, Retried retried,
                      std::size_t steps_max) {
  WitnessSearch search(indexed, shape, retried, steps_max);
  const Answer answer = search.run();
  if (answer == Answer::kHolds) return {answer};
  if (answer == Answer::kUnknown) {
    // Sessions and times guide the search, and a witness for a stronger level is one for this.
    for (const Ordered ordered : {Ordered::kByRealTime, Ordered::kBySession}) {
      if (ordered <= shape.ordered ||
          (ordered == Ordered::kByRealTime && indexed.history.called.empty()))
        continue;
      if (WitnessSearch(indexed, {shape.atomic, ordered}, retried, steps_max).run() ==
          Answer::kHolds) {
        return {Answer::kHolds};
      }
    }
    return {answer, search.why_unknown()};
  }
  if (retried == Retried::kOnce && may_land_twice(indexed)) {
    Judgement without = judge_shape(indexed, shape, Retried::kLeftOut, steps_max);
    if (without.answer == Answer::kBreaks) return without;
    return {Answer::kUnknown, "no order fits unless a retried write took effect twice"};
  }
  Finding finding = search.finding();
  if (finding.anomaly == Anomaly::kNoVersionOrder && shape.atomic) {
    // What snapshot isolation allows and serializability does not is write skew.
    Judgement snapshots = judge_shape(indexed, {false, shape.ordered}, retried, steps_max);
    if (snapshots.answer == Answer::kBreaks) return snapshots;
    if (snapshots.answer == Answer::kHolds) finding.anomaly = Anomaly::kWriteSkew;
  }
  return {Answer::kBreaks, "", std::move(finding)};
}

}  // namespace

Judgement judge_isolation(const IndexedHistory& indexed, Guarantee level, std::size_t steps_max) {
  const Appends& appends = indexed.appends;
  if (appends.doubled) return {Answer::kBreaks, "", appends.doubled};
  if (appends.internal) return {Answer::kBreaks, "", appends.internal};
  if (appends.diverged) return {Answer::kBreaks, "", appends.diverged};
  GraphShape shape = shape_of(level);
  const bool lacks_times = shape.ordered == Ordered::kByRealTime && indexed.history.called.empty();
  if (lacks_times) shape.ordered = Ordered::kBySession;
  Judgement judgement = judge_shape(indexed, shape, Retried::kOnce, steps_max);
  if (judgement.answer == Answer::kBreaks) return judgement;
  if (lacks_times) return {Answer::kNotApplicable, "the history has no times"};
  if (appends.repeats) return {Answer::kUnknown, kRepeatedElements};
  return judgement;
}

bool has_quick_witness(const IndexedHistory& indexed, Guarantee level) {
  const Appends& appends = indexed.appends;
  if (appends.doubled || appends.internal || appends.diverged || appends.repeats) return false;
  return WitnessSearch(indexed, shape_of(level), Retried::kOnce, 0).run() == Answer::kHolds;
}

}  // namespace causalcheck::keys
