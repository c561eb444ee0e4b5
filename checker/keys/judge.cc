#include "checker/keys/judge.h"

#include <algorithm>
#include <array>
#include <utility>

#include "checker/keys/appends/whole_lists.h"
#include "checker/keys/isolation/isolation.h"
#include "checker/keys/levels/causal_memory.h"
#include "checker/keys/levels/commit_order.h"
#include "checker/keys/levels/happens_before.h"
#include "checker/keys/levels/likely.h"
#include "checker/keys/lists.h"
#include "checker/keys/reads/at_the_end.h"
#include "checker/keys/reads/seen_versions.h"
#include "checker/keys/reads/several_sources.h"
#include "checker/keys/reads/single_reads.h"
#include "checker/keys/reads/sources.h"
#include "checker/keys/reads/stale_reads.h"
#include "checker/keys/registers/real_time.h"
#include "checker/keys/versions.h"

namespace causalcheck::keys {
namespace {

/// Those that speak of single reads.
constexpr std::array kOfReads{Guarantee::kCausal, Guarantee::kReadYourWrites,
                              Guarantee::kMonotonicReads, Guarantee::kMonotonicWrites,
                              Guarantee::kWritesFollowReads};

constexpr const char* kCircle = "transactions read from each other in a cycle";

constexpr const char* kTooManySessions = "there are too many sessions for so long a history";

class Judge {
 public:
  Judge(const KeyedHistory& history, GuaranteeSet asked, std::size_t search_steps)
      : history_(history),
        asked_(asked),
        search_steps_(search_steps),
        sources_(history),
        lists_(history),
        versions_(history, sources_, lists_) {
    if (!history.appends.empty()) appends_ = Appends(history, sources_, writes());
  }

  Verdicts judge() {
    ReadFaults faults = find_read_faults(history_, sources_);
    if (!faults.integrity) faults.integrity = lists_.unwritten;
    if (!faults.integrity) faults.integrity = appends_.doubled;
    if (!faults.outcome) faults.outcome = lists_.aborted;
    settle(Guarantee::kIntegrity, faults.integrity);
    settle(Guarantee::kOutcome, faults.outcome);
    const std::optional<Finding> made_up = faults.integrity ? faults.integrity : faults.outcome;
    if (!faults.read_committed) faults.read_committed = made_up;
    if (asks_of_reads()) judge_reads(faults);
    judge_the_rest();
    judge_isolation_levels(made_up);
    // What nobody wrote has no place in any order.
    if (made_up && verdicts_[Guarantee::kRealTime].answer == Answer::kHolds) {
      settle(Guarantee::kRealTime, made_up);
    }
    return std::move(verdicts_);
  }

 private:
  void settle(Guarantee id, std::optional<Finding> finding) {
    if (!asked_.contains(id)) return;
    Judgement& judgement = verdicts_[id];
    judgement.answer = finding ? Answer::kBreaks : Answer::kHolds;
    judgement.finding = std::move(finding);
  }
  void unknown(Guarantee id, const char* why) {
    if (asked_.contains(id)) verdicts_[id] = {Answer::kUnknown, why, std::nullopt};
  }

  const WritesByValue& writes() {
    if (!writes_) writes_.emplace(history_);
    return *writes_;
  }
  IndexedHistory indexed() { return {history_, sources_, writes(), appends_, versions_}; }

  [[nodiscard]] bool asks_of_reads() const {
    const auto is_asked = [&](Guarantee id) { return asked_.contains(id); };
    return std::ranges::any_of(kOfReads, is_asked) || is_asked(Guarantee::kReadCommitted) ||
           is_asked(Guarantee::kReadAtomic) || is_asked(Guarantee::kCausalConvergence);
  }

  void judge_reads(ReadFaults& faults) {
    const bool has_appends = !history_.appends.empty();
    // Snapshot isolation with sessions implies them all, and lists make it quick to prove.
    if (has_appends && !faults.read_committed && !versions_.times_count() &&
        has_quick_witness(indexed(), Guarantee::kStrongSessionSnapshotIsolation)) {
      settle_all_of_reads();
      return judge_writers();
    }
    if (sources_.several.empty()) {
      judge_bound(faults);
    } else if ((faults.read_committed || !is_explained_by_time()) && !explain_likely()) {
      judge_several(faults);
    }
    if (has_appends) add_whole_lists();
    judge_writers();
  }

  /// So far a list was judged by its last element.
  void add_whole_lists() {
    Verdicts whole = judge_whole_lists(history_, sources_, writes(), appends_);
    for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
      const auto id = static_cast<Guarantee>(at);
      Judgement& judgement = verdicts_[id];
      if (!asked_.contains(id) || whole[id].answer == Answer::kNotApplicable ||
          judgement.answer == Answer::kBreaks) {
        continue;
      }
      if (whole[id].answer != Answer::kHolds) {
        judgement = std::move(whole[id]);
      } else if (appends_.repeats && judgement.answer == Answer::kHolds) {
        judgement.why =
            "lists with an element that was appended twice were checked by their last one";
      }
    }
  }

  void judge_isolation_levels(const std::optional<Finding>& made_up) {
    for (std::size_t at = 0; at < kGuaranteeCount; ++at) {
      const auto id = static_cast<Guarantee>(at);
      if (!asked_.contains(id) || !kIsolationLevels.contains(id)) continue;
      if (made_up) {
        Finding finding = *made_up;
        if (finding.reason == Reason::kAborted) finding.anomaly = Anomaly::kG1a;
        settle(id, std::move(finding));
        continue;
      }
      verdicts_[id] = judge_isolation(indexed(), id, search_steps_);
      if (verdicts_[id].answer != Answer::kUnknown || !history_.revisions.empty() ||
          !is_one_step_at_a_time_in_order())
        continue;
      // For single steps, strict serializability is linearizability.
      if (real_time().answer == Answer::kHolds ||
          (real_time().answer == Answer::kBreaks && id == Guarantee::kStrictSerializable)) {
        verdicts_[id] = real_time();
      }
    }
  }

  const Judgement& real_time() {
    if (!real_time_) real_time_ = judge_real_time(history_, appends_, search_steps_);
    return *real_time_;
  }

  /// Whether one order of all operations that respects real time would explain everything.
  [[nodiscard]] bool is_one_step_at_a_time_in_order() const {
    // Of a value that nobody wrote it is only assumed that it was there before.
    const bool may_be_older = history_.rules.unwritten == Unwritten::kWasThereBefore;
    return !may_be_older && does_one_thing_at_a_time();
  }

  /// Every read has one source. An order at the strongest level is one for all of them, and then no
  /// read shows an older version than it had to.
  void judge_bound(ReadFaults& faults) {
    CommitOrder order(history_, sources_);
    const bool convergent = order.exists(Visible::kHappensBefore);
    const std::vector<OperationIndex> suspects = order.suspects();
    if (convergent && !faults.read_committed && versions_.agree_with(order.order())) {
      judge_levels_bound(faults, order, std::nullopt);
      for (const Guarantee id : kOfReads) settle(id, std::nullopt);
      settle(Guarantee::kMonotonicReads, find_returned_version(sources_));
      return;
    }
    // Unless other reads can be wrong too, the sessions of the suspects are all that matter.
    const bool any_read =
        faults.read_committed || versions_.has_revisions() || versions_.times_count();
    const std::vector<char> followed =
        any_read ? std::vector<char>(history_.session_count(), 1) : order.suspect_sessions();
    std::optional<Finding> cycle;
    if (!convergent) cycle = Finding{Reason::kCycle, {}, order.cycle()};
    judge_levels_bound(faults, order, std::move(cycle));
    judge_reads_bound(order, suspects, followed);
  }

  /// Where every key is linearizable, there is one order of all operations in which each read shows
  /// the newest version; and then nothing that is said of reads can break.
  bool is_explained_by_time() {
    if (versions_.has_revisions() || !is_one_step_at_a_time_in_order() ||
        real_time().answer != Answer::kHolds)
      return false;
    settle_all_of_reads();
    return true;
  }

  /// Whether each transaction is one step, and each session has ended one before it begins the
  /// next.
  [[nodiscard]] bool does_one_thing_at_a_time() const {
    if (history_.called.empty()) return false;
    for (TransactionIndex t = 0; t < history_.transaction_count(); ++t) {
      const OperationIndex begin = history_.transaction_begin[t];
      const OperationIndex size = history_.transaction_begin[t + 1] - begin;
      // A compare-and-set that succeeded is one step, too.
      const auto is_exchange = [&] {
        const KeyedOperation& read = history_.operations[begin];
        const KeyedOperation& write = history_.operations[begin + 1];
        return size == 2 && read.action == Action::kRead && !write.is_read() &&
               read.key == write.key && !history_.expected.empty() &&
               history_.expected[begin + 1] == read.value;
      };
      if (size > 1 && !is_exchange()) return false;
      const SessionIndex session = sources_.session_of[t];
      if (t + 1 < history_.session_begin[session + 1] && history_.outcomes[t] == Outcome::kOk &&
          history_.ended[t] > history_.called[t + 1]) {
        return false;
      }
    }
    return true;
  }

  void settle_all_of_reads() {
    for (const Guarantee id :
         {Guarantee::kReadCommitted, Guarantee::kReadAtomic, Guarantee::kCausalConvergence}) {
      settle(id, std::nullopt);
    }
    for (const Guarantee id : kOfReads) settle(id, std::nullopt);
  }

  /// Where reads have several sources, one explanation of all of them is enough for everything to
  /// hold: no guarantee strikes a source that is part of one.
  bool explain_likely() {
    const Sources likely = likely_sources(history_, sources_);
    const ReadFaults faults = find_read_faults(history_, likely);
    if (faults.integrity || faults.outcome || faults.read_committed || faults.read_atomic ||
        std::ranges::contains(likely.of, source::kSeveral)) {
      return false;
    }
    CommitOrder order(history_, likely);
    if (!order.exists(Visible::kHappensBefore) || !versions_.agree_with(order.order()) ||
        find_returned_version(likely)) {
      return false;
    }
    settle_all_of_reads();
    return true;
  }

  /// An order has one place for each version, but some may land twice: then one that cannot may
  /// come back.
  std::optional<Finding> find_returned_version(const Sources& sources) {
    const std::vector<Outcome>& outcomes = history_.outcomes;
    if (history_.rules.retries != Retries::kUndeclared ||
        !std::ranges::contains(outcomes, Outcome::kInfo)) {
      return std::nullopt;
    }
    return SeenVersions(history_, sources).find();
  }

  void judge_levels_bound(ReadFaults& faults, CommitOrder& order, std::optional<Finding> cycle) {
    std::optional<Finding>& committed = faults.read_committed;
    std::optional<Finding>& atomic = faults.read_atomic;
    if (committed) atomic = committed;
    settle(Guarantee::kCausalConvergence, atomic ? atomic : cycle);
    if (!atomic && cycle && !order.exists(visible_to_snapshots(history_.rules))) {
      atomic = Finding{Reason::kCycle, {}, order.cycle()};
    }
    settle(Guarantee::kReadAtomic, atomic);
    if (!committed && cycle && !order.exists(Visible::kReadEarlier)) {
      committed = Finding{Reason::kCycle, {}, order.cycle()};
    }
    settle(Guarantee::kReadCommitted, committed);
  }

  void judge_reads_bound(CommitOrder& order, const std::vector<OperationIndex>& suspects,
                         const std::vector<char>& followed) {
    if (!order.exists(Visible::kNothing)) {
      for (const Guarantee id : kOfReads) unknown(id, kCircle);
      settle(Guarantee::kCausal, Finding{Reason::kCycle, {}, order.cycle()});
      return;
    }
    HappensBefore past(history_, sources_, order.order(), {}, followed);
    if (past.is_too_large()) {
      for (const Guarantee id : kOfReads) unknown(id, kTooManySessions);
      return;
    }
    const bool told = versions_.has_revisions() || versions_.times_count();
    std::vector<std::optional<Finding>> findings =
        StaleReads(history_, sources_, past, versions_).find(asked_, told ? nullptr : &suspects);
    for (const Guarantee id : kOfReads) {
      settle(id, std::move(findings[static_cast<std::size_t>(id)]));
    }
  }

  void judge_several(const ReadFaults& faults) {
    SeveralSources& several = several_.emplace(history_, sources_, versions_);
    std::optional<Finding> known = faults.read_committed ? faults.read_committed : several.circle();
    for (const Guarantee id :
         {Guarantee::kReadCommitted, Guarantee::kReadAtomic, Guarantee::kCausalConvergence}) {
      if (known) {
        settle(id, known);
      } else if (asked_.contains(id)) {
        verdicts_[id] = several.judge(id);
      }
    }
    for (const Guarantee id : kOfReads) {
      if (!asked_.contains(id)) continue;
      if (!several.circle()) {
        verdicts_[id] = several.judge(id);
      } else if (id == Guarantee::kCausal) {
        settle(id, several.circle());
      } else {
        unknown(id, kCircle);
      }
    }
  }

  /// Two of the guarantees are seen through a reader that never goes back, or by the store's own
  /// numbers. Without such a reader only the numbers can break them.
  void judge_writers() {
    const bool never_back = history_.rules.claims.contains(Guarantee::kMonotonicReads);
    for (const Guarantee id : {Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads}) {
      if (!asked_.contains(id)) continue;
      if (versions_.has_revisions()) {
        if (verdicts_[id].why == kCircle) continue;
        std::optional<Finding> disorder = versions_.find_disorder(id, certain_sources());
        if (disorder || !never_back) settle(id, std::move(disorder));
      } else if (!never_back) {
        verdicts_[id] = {Answer::kNotApplicable,
                         "readers may go back, and the store does not number its versions",
                         std::nullopt};
      }
    }
  }

  void judge_the_rest() {
    const auto answer = [&](Guarantee id, const auto& judge) {
      if (asked_.contains(id)) verdicts_[id] = judge();
    };
    answer(Guarantee::kVersionOrder, [&]() -> Judgement {
      if (history_.lists.empty()) return {Answer::kNotApplicable, "no list was read", std::nullopt};
      if (lists_.disorder) return {Answer::kBreaks, "", lists_.disorder};
      if (lists_.gave_up) return {Answer::kUnknown, "too many lists differ", std::nullopt};
      return {Answer::kHolds, "", std::nullopt};
    });
    answer(Guarantee::kRealTime, [&] { return real_time(); });
    answer(Guarantee::kConvergence, [&] { return judge_replicas(history_); });
    answer(Guarantee::kNoLostUpdates, [&] { return judge_lost_updates(history_, sources_); });
    answer(Guarantee::kNoLostWrites, [&]() -> Judgement {
      if (history_.final_reads.empty()) {
        return {Answer::kNotApplicable, "nothing was read at the end", std::nullopt};
      }
      const Sources& sources = certain_sources();
      CommitOrder order(history_, sources);
      if ((several_ && several_->circle()) || !order.exists(Visible::kNothing)) {
        return {Answer::kUnknown, kCircle, std::nullopt};
      }
      const HappensBefore past(history_, sources, order.order());
      if (past.is_too_large()) return {Answer::kUnknown, kTooManySessions, std::nullopt};
      return judge_lost_writes(history_, sources, past, versions_);
    });
    answer(Guarantee::kCausalMemory, [&] {
      const Judgement& causal = verdicts_[Guarantee::kCausal];
      if (causal.answer == Answer::kBreaks || sources_.several.empty()) {
        return causal.answer == Answer::kBreaks ? causal : judge_causal_memory(history_, sources_);
      }
      // One explanation of all reads is enough.
      const Sources likely = likely_sources(history_, sources_);
      if (!std::ranges::contains(likely.of, source::kSeveral)) {
        const Judgement memory = judge_causal_memory(history_, likely);
        if (memory.answer != Answer::kBreaks) return memory;
      }
      return judge_causal_memory(history_, certain_sources());
    });
  }

  /// What is certain of who read from whom.
  const Sources& certain_sources() {
    if (sources_.several.empty()) return sources_;
    if (!several_) several_.emplace(history_, sources_, versions_);
    return several_->certain();
  }

  const KeyedHistory& history_;
  GuaranteeSet asked_;
  std::size_t search_steps_;
  Sources sources_;
  Lists lists_;
  Versions versions_;
  std::optional<WritesByValue> writes_{};
  Appends appends_{};
  std::optional<SeveralSources> several_{};
  std::optional<Judgement> real_time_{};
  Verdicts verdicts_{};
};

}  // namespace

Verdicts judge(const KeyedHistory& history, GuaranteeSet asked) {
  return judge(history, asked, kSearchSteps);
}

Verdicts judge(const KeyedHistory& history, GuaranteeSet asked, std::size_t search_steps) {
  if (asked.contains(Guarantee::kCausalMemory)) asked.insert(Guarantee::kCausal);
  return Judge(history, asked, search_steps).judge();
}

}  // namespace causalcheck::keys
