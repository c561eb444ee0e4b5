// From what was counted and found to the Report.
#include <algorithm>
#include <utility>

#include "checker/judge/availability.h"
#include "checker/judge/checker_impl.h"
#include "checker/judge/fault_overlap.h"
#include "checker/judge/key_guarantees.h"
#include "checker/judge/keyed_view.h"
#include "checker/judge/transactions.h"
#include "checker/views/judge_views.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::array kOrders{Guarantee::kFifo, Guarantee::kCausal, Guarantee::kTotal};

/// Says which final read failed, if one did.
std::string failed_final_read(const History& history,
                              const std::vector<std::vector<OperationIndex>>& drained) {
  for (const std::vector<OperationIndex>& lines : drained) {
    for (const OperationIndex i : lines) {
      const Operation& line = history.operations[i];
      if (!is_failed_listing(line)) continue;
      const std::string node =
          line.node == 0 ? "" : " at node " + visible(history.nodes[line.node - 1]);
      return "the final read of " + visible(history.topics[line.topic]) + node +
             " failed, so lost writes there cannot be detected";
    }
  }
  return {};
}

// Without revisions, the order of writes shows only in what readers see. `fifo` and `causal` check
// that, and imply these two.
void credit_order_of_writes(std::array<Judgement, kGuaranteeCount>& judgements) {
  const auto of = [&](Guarantee id) -> Judgement& {
    return judgements[static_cast<std::size_t>(id)];
  };
  if (of(Guarantee::kCausal).answer != Answer::kHolds) return;
  for (const auto& [id, by] : {std::pair(Guarantee::kMonotonicWrites, Guarantee::kFifo),
                               std::pair(Guarantee::kWritesFollowReads, Guarantee::kCausal)}) {
    if (of(id).answer == Answer::kHolds && of(id).judged == 0) of(id).judged = of(by).judged;
  }
}

/// Why a run of a log cannot hold; empty if it can.
std::string reason_against(const History& history, const Report& report, bool has_fault_hit) {
  const auto deciding = std::ranges::find_if(history.doubts, &Doubt::decides);
  if (deciding != history.doubts.end()) return deciding->text;
  if (report.cut_off) return "the run was cut off: it has a header but no final read";
  if (!report.vacuous) return {};
  if (history.is_scripted) return "no read of the script was answered";
  return has_fault_hit
             ? "nothing contended: no message was observed by a client other than its sender"
             : "nothing contended: no operation overlapped a fault that was asked for";
}

}  // namespace

Report Checker::Impl::contaminated_report(std::string why) const {
  Report report;
  report.contaminated = true;
  report.why = "contaminated run: " + std::move(why);
  report.counts = counts_;
  for (const Guarantee id : all_guarantees()) {
    report[id].claimed = is_claimed(history_->declared, id);
    const bool is_asked_for = report[id].claimed || !is_opt_in(id);
    report[id].why = is_asked_for ? "the run was contaminated" : kNotAskedFor;
  }
  return report;
}

/// Why `id` cannot be judged of this history at all; empty when it can.
std::string Checker::Impl::inapplicable(Guarantee id) const {
  const Declaration& declared = history_->declared;
  const auto is_order = [](Guarantee g) { return std::ranges::contains(kOrders, g); };
  if (is_order(id) && some_conflicted_) return "one id was used for two messages";
  if (is_of_documents(id)) return "it is a guarantee of sync engines";
  switch (id) {
    case Guarantee::kNoLostWrites:
      if (std::all_of(drained_.begin(), drained_.end(), [](const auto& d) { return d.empty(); })) {
        return "there was no final read";
      }
      return {};
    case Guarantee::kReadYourWrites:
      return feed_ ? "a feed need not deliver a client's own messages" : "";
    case Guarantee::kMonotonicReads:
      return feed_ && !slots_ ? "a feed without offsets" : "";
    case Guarantee::kVirtualSynchrony:
    case Guarantee::kDelivery:
      return feed_ ? "" : "latest reads may skip messages";
    case Guarantee::kIntegrity:
      return history_->payloads_checked ? "" : "the payloads carry no checksum of this run";
    case Guarantee::kRealTime:
      return slots_ || !feed_ ? "" : "no offsets to order by";
    case Guarantee::kTotal:
      if (!feed_ && !slots_ && declared.retries == Retries::kAtLeastOnce) {
        return "a duplicate cannot be distinguished from a stale read";
      }
      return {};
    default:
      return {};
  }
}

std::string Checker::Impl::tell(const Undecided& u) const {
  const Operation& read = op(u.read);
  return "client \"" + visible(history_->clients[read.client]) + "\" read \"" +
         visible(history_->messages[u.other]) + "\" after \"" + visible(history_->messages[u.one]) +
         "\", both are at offset " + std::to_string(read.slot) +
         ", and nothing else tells which one is newer";
}

void Checker::Impl::fill(Report& report) {
  // What breaks a session guarantee about writes breaks causal order; what breaks a level breaks
  // those above it.
  const auto carry = [&](Guarantee from, Guarantee to) {
    if (!broken(from)) return;
    const std::vector<Finding>& findings = findings_[static_cast<std::size_t>(from)];
    if (!broken(to)) found(to, findings.front());
    // A guarantee that is not claimed reports nothing itself.
    if (is_claimed(history_->declared, from)) return;
    for (const Finding& finding : findings) keep_finding(to, finding);
  };
  carry(Guarantee::kMonotonicWrites, Guarantee::kCausal);
  carry(Guarantee::kWritesFollowReads, Guarantee::kCausal);
  // Read literally, fifo may break by the order of calls alone; what breaks it really is in the
  // past of what was observed, which causal sees by itself.
  if (grounding_ == Grounding::kHappenedBefore) carry(Guarantee::kFifo, Guarantee::kCausal);
  carry(Guarantee::kCausal, Guarantee::kTotal);

  const Declaration& declared = history_->declared;
  const bool is_group = is_of_a_group(*history_);
  GuaranteeSet of_keys;
  for (const Guarantee id : all_guarantees()) {
    Judgement& judgement = judgements_[static_cast<std::size_t>(id)];
    if (id == Guarantee::kAvailability) {
      judgement = judge_availability(*history_);
      continue;
    }
    if (id == Guarantee::kModel) {
      judgement.why = kNotAskedFor;
      continue;
    }
    if (is_group && kInsideViews.contains(id)) judgement = {};
    judgement.claimed = is_claimed(declared, id);
    if (is_opt_in(id) && !judgement.claimed) {
      judgement.why = kNotAskedFor;
      continue;
    }
    if (id == Guarantee::kVirtualSynchrony) {
      if (history_->views.empty()) {
        judgement.why = kNoViews;
        continue;
      }
      judgement.claimed = !declared.waived.contains(id);  // to tell of views is to claim it
    }
    if (is_isolation_level(id) && !has_transactions_) {
      judgement.why = "it needs transactions, which need a store that has them and two topics";
      continue;
    }
    const bool is_idle = id == Guarantee::kNoLostUpdates && judgement.judged == 0;
    const bool is_absent = is_of_transactions(id) && !has_transactions_;
    judgement.why = is_idle                        ? std::string(kNoConditionalWrites)
                    : is_absent                    ? std::string(kNoTransactions)
                    : judgement.claimed            ? inapplicable(id)
                    : declared.waived.contains(id) ? "not offered by these settings"
                                                   : "not claimed by the backend";
    if (!judgement.why.empty() || is_of_transactions(id)) continue;
    if (is_opt_in(id) || (id == Guarantee::kRealTime && !slots_)) {
      of_keys.insert(id);
      continue;
    }
    judgement.answer = judgement.broken > 0 ? Answer::kBreaks : Answer::kHolds;
    const std::optional<Undecided>& undecided = undecided_[static_cast<std::size_t>(id)];
    if (judgement.broken > 0 || !undecided) continue;
    judgement.answer = Answer::kNotApplicable;
    judgement.undecided = true;
    judgement.why = "undecided: " + tell(*undecided);
    if (report.why.empty()) report.why = judgement.why;
  }
  if (history_->has_header && !slots_ && !feed_) credit_order_of_writes(judgements_);
  describe_all();
  report.guarantees = std::move(judgements_);
  report.counts = counts_;
  if (!of_keys.empty()) judge_as_keys(*history_, of_keys, report);
  if (has_transactions_) judge_transactions(*history_, report);
  if (is_group) judge_views(*history_, grounding_, report);
  judge_exercise(report);
}

/// The verdict of the run.
void Checker::Impl::judge_exercise(Report& report) const {
  const bool drained =
      std::any_of(drained_.begin(), drained_.end(), [](const auto& d) { return !d.empty(); });
  if (history_->has_header && !drained && !history_->is_scripted) report.cut_off = true;
  if (std::string why = failed_final_read(*history_, drained_); !why.empty()) {
    report.cut_off = true;
    report.why = std::move(why);
  }
  // A restart that availability counts is met by the reads after it.
  bool fault_hit = !history_->faults_asked || report[Guarantee::kAvailability].judged > 0;
  if (!fault_hit) {
    const FaultOverlap faults(*history_);
    fault_hit = std::any_of(history_->operations.begin(), history_->operations.end(),
                            [&](const Operation& o) { return !o.is_drain() && faults.touches(o); });
  }
  // A script asks about its own calls, which need not contend.
  const auto is_answered_read = [](const Operation& o) {
    return !o.is_write() && o.outcome == Outcome::kOk;
  };
  report.vacuous = history_->is_scripted
                       ? std::ranges::none_of(history_->operations, is_answered_read)
                       : counts_.foreign_observes == 0 || !fault_hit;
  if (report.why.empty()) report.why = reason_against(*history_, report, fault_hit);
  conclude(report);
}

}  // namespace causalcheck
