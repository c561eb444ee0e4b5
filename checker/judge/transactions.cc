#include "checker/judge/transactions.h"

#include <algorithm>
#include <array>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "checker/judge/isolation_levels.h"
#include "checker/judge/key_guarantees.h"
#include "checker/judge/keyed_view.h"
#include "checker/keys/judge.h"
#include "checker/timeline.h"

namespace causalcheck {
namespace {

constexpr std::array kOfTransactions{
    std::pair{Guarantee::kReadCommitted, keys::Guarantee::kReadCommitted},
    std::pair{Guarantee::kReadAtomic, keys::Guarantee::kReadAtomic},
    std::pair{Guarantee::kCausalConvergence, keys::Guarantee::kCausalConvergence}};

/// How often a guarantee of transactions could have been broken.
struct Exercise {
  std::uint64_t together = 0;  // reads of two topics that another one had written together
  std::uint64_t several = 0;   // that have several steps, and read what another one wrote
};

/// Finds and tells what broke.
class TransactionWitness {
 public:
  explicit TransactionWitness(const KeyedView& view) : view_(view), keyed_(view.keyed) {
    const std::size_t count = keyed_.transaction_count();
    transaction_of_.reserve(keyed_.operations.size());
    for (keys::TransactionIndex t = 0; t < count; ++t) {
      transaction_of_.resize(keyed_.transaction_begin[t + 1], t);
    }
    for (OperationIndex i = 0; i < keyed_.operations.size(); ++i) {
      const keys::KeyedOperation& o = keyed_.operations[i];
      if (o.action == keys::Action::kWrite) writer_of_[o.value] = i;
    }
  }

  [[nodiscard]] Exercise exercise() const {
    constexpr std::size_t kWritesMax = 10'000'000;  // that are looked at; more make no difference
    std::size_t looked_at = 0;
    Exercise exercise;
    std::vector<keys::TransactionIndex> reads_key(keyed_.key_count(), keys::kInitialState);
    std::vector<keys::TransactionIndex> reads_from(keyed_.transaction_count(), keys::kInitialState);
    for (keys::TransactionIndex t = 0; t < keyed_.transaction_count(); ++t) {
      if (keyed_.outcomes[t] != Outcome::kOk || size_of(t) < 2) continue;
      for_each_read(t, [&](OperationIndex read) { reads_key[keyed_.operations[read].key] = t; });
      bool reads_others = false;
      bool reads_together = false;
      for_each_read(t, [&](OperationIndex read) {
        const Found source = source_of(read);
        if (!source || transaction_of_[*source] == t) return;
        const keys::TransactionIndex writer = transaction_of_[*source];
        reads_others = true;
        if (reads_together || looked_at > kWritesMax || reads_from[writer] == t) return;
        reads_from[writer] = t;
        for (auto i = keyed_.transaction_begin[writer]; i < keyed_.transaction_begin[writer + 1];
             ++i, ++looked_at) {
          const keys::KeyedOperation& other = keyed_.operations[i];
          reads_together = reads_together || (!other.is_read() && reads_key[other.key] == t &&
                                              other.key != keyed_.operations[read].key);
        }
      });
      if (reads_others) ++exercise.several;
      if (reads_together) ++exercise.together;
    }
    // Nobody can say any more that there was none.
    if (looked_at > kWritesMax && exercise.together == 0) exercise.together = 1;
    return exercise;
  }

  [[nodiscard]] Violation tell(Guarantee id, const keys::Finding& finding) const {
    Violation v;
    v.guarantee = id;
    switch (finding.reason) {
      case keys::Reason::kNobodyWrote:
        v.reason = Reason::kNobodyWrote;
        break;
      case keys::Reason::kAborted:
        v.reason = Reason::kFailedIsVisible;
        if (const auto write = source_of(finding.operations.front())) add(v, *write);
        break;
      case keys::Reason::kNotFinal:
      case keys::Reason::kFuture:
      case keys::Reason::kNotOwnWrite:
        v.reason = Reason::kUnfinishedRead;
        break;
      case keys::Reason::kTwoWriters:
        v.reason = Reason::kFracturedRead;
        break;
      case keys::Reason::kCycle:
        tell_cycle(v, finding.steps);
        return v;
      default:
        v.reason = Reason::kNothingFits;
        break;
    }
    // The sentence names last what cannot be.
    for (auto one = finding.operations.rbegin(); one != finding.operations.rend(); ++one) {
      add(v, *one);
    }
    return v;
  }

 private:
  using Found = std::optional<OperationIndex>;

  [[nodiscard]] std::size_t size_of(keys::TransactionIndex t) const {
    return keyed_.transaction_begin[t + 1] - keyed_.transaction_begin[t];
  }
  template <class Visit>
  void for_each_read(keys::TransactionIndex t, const Visit& visit) const {
    for (auto i = keyed_.transaction_begin[t]; i < keyed_.transaction_begin[t + 1]; ++i) {
      if (keyed_.operations[i].is_read()) visit(i);
    }
  }
  [[nodiscard]] Found source_of(OperationIndex read) const {
    const auto found = writer_of_.find(keyed_.operations[read].value);
    return found == writer_of_.end() ? Found() : found->second;
  }
  void add(Violation& v, OperationIndex operation) const {
    v.operations.push_back(view_.original(operation));
  }

  /// The read by which the transaction of `read` shows a part of what was written with `write`.
  [[nodiscard]] Found other_part(OperationIndex read, OperationIndex write) const {
    Found found;
    for_each_read(transaction_of_[read], [&](OperationIndex other) {
      const Found source = source_of(other);
      if (!found && source && transaction_of_[*source] == transaction_of_[write]) found = other;
    });
    return found;
  }

  void tell_cycle(Violation& v, const std::vector<keys::Step>& steps) const {
    v.contradiction = true;
    const auto replaces = [](const keys::Step& s) { return s.why == keys::Link::kReplaced; };
    for (const keys::Step& step : steps) {
      if (!replaces(step)) continue;
      const Found part = other_part(step.read, step.write);
      if (!part) continue;
      v.reason = Reason::kFracturedRead;
      add(v, *source_of(*part));
      add(v, step.write);
      add(v, *part);
      for (const keys::Step& other : steps) {  // what shows which one is older
        if (&other != &step && other.read != keys::kNoOperation) add(v, other.read);
      }
      add(v, step.read);
      return;
    }
    v.reason = Reason::kTransactionCycle;
    const bool any = std::any_of(steps.begin(), steps.end(), replaces);
    for (const keys::Step& step : steps) {
      if (step.read == keys::kNoOperation || (any && !replaces(step))) continue;
      // Where transactions only read from each other, each read is told with itself.
      add(v, any ? step.write : step.read);
      add(v, step.read);
    }
  }

  const KeyedView& view_;
  const keys::KeyedHistory& keyed_;
  std::vector<keys::TransactionIndex> transaction_of_{};
  std::unordered_map<keys::Value, OperationIndex> writer_of_{};
};

void fill(Judgement& judgement, Guarantee id, const keys::Judgement& found,
          const TransactionWitness& witness, const Exercise& exercise, Report& report) {
  const bool needs_both = id != Guarantee::kCausalConvergence;
  judgement.judged = needs_both ? exercise.together : exercise.several;
  if (found.answer == keys::Answer::kBreaks) {
    return record_break(judgement, id, witness.tell(id, *found.finding));
  }
  take_answer(found,
              needs_both ? "no transaction read two topics that another one wrote together"
                         : "no transaction read what another one wrote",
              judgement, report);
}

/// The guarantees among `ids` that `report` has no reason against, as the key checker calls them.
keys::GuaranteeSet open_among(bool (*ids)(Guarantee), const Report& report) {
  keys::GuaranteeSet open;
  for (const Guarantee id : all_guarantees()) {
    if (ids(id) && report[id].why.empty()) open.insert(*keys::parse_guarantee(to_string(id)));
  }
  return open;
}

bool is_weak_level(Guarantee id) { return is_of_transactions(id) && !is_isolation_level(id); }

void judge_weak_levels(const History& history, Report& report) {
  const keys::GuaranteeSet asked = open_among(is_weak_level, report);
  if (asked.empty()) return;
  KeyedView view = *keyed_view(history, {});
  view.keyed.rules.snapshots = keys::Snapshots::kMayBeOld;
  const keys::Verdicts verdicts = keys::judge(view.keyed, asked);
  const TransactionWitness witness(view);
  const Exercise exercise = witness.exercise();
  for (const auto& [id, of_keys] : kOfTransactions) {
    if (!asked.contains(of_keys)) continue;
    fill(report[id], id, verdicts[of_keys], witness, exercise, report);
  }
}

/// Unlike the weak levels, these take the order of versions from slots and conditions.
void judge_isolation_levels(const History& history, Report& report) {
  const keys::GuaranteeSet asked = open_among(is_isolation_level, report);
  if (asked.empty()) return;
  KeyedView view = *keyed_view(history, {.versions = true});
  view.keyed.rules.snapshots = keys::Snapshots::kMayBeOld;
  const keys::Verdicts verdicts = keys::judge(view.keyed, asked);
  const std::uint64_t contended = contended_transactions(view.keyed);
  for (const Guarantee id : all_guarantees()) {
    Judgement& judgement = report[id];
    if (!is_isolation_level(id) || !judgement.why.empty()) continue;
    const keys::Judgement& found = verdicts[*keys::parse_guarantee(to_string(id))];
    judgement.judged = contended;
    if (found.answer != keys::Answer::kBreaks) {
      take_answer(found, "no transactions that conflict overlapped and committed", judgement,
                  report);
      continue;
    }
    std::optional<Violation> cycle = dependency_cycle(*found.finding, view);
    record_break(judgement, id,
                 cycle ? *std::move(cycle) : TransactionWitness(view).tell(id, *found.finding));
  }
}

}  // namespace

void judge_transactions(const History& history, Report& report) {
  if (history.declared.reads == Reads::kFeed) {
    for (const Guarantee id : all_guarantees()) {
      if (is_of_transactions(id) && report[id].why.empty()) report[id].why = kFeedHasNoKeys;
    }
    return;
  }
  judge_weak_levels(history, report);
  judge_isolation_levels(history, report);
}

}  // namespace causalcheck
