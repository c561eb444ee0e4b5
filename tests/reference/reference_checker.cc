#include "tests/reference/reference_checker.h"

#include <algorithm>

#include "tests/reference/reference_model.h"
#include "tests/reference/reference_order.h"
#include "tests/reference/reference_register.h"
#include "tests/reference/reference_rows.h"
#include "tests/reference/reference_views.h"

namespace causalcheck::reference {
namespace {

bool has_drain(const Model& model) {
  return std::any_of(model.lines.begin(), model.lines.end(),
                     [](const Operation& line) { return line.is_drain(); });
}

/// The guarantee is judged in this run at all.
bool applies(const Model& model, Guarantee id) {
  const Declaration& declared = model.history.declared;
  const bool ids_tell_apart =
      std::none_of(model.messages.begin(), model.messages.end(),
                   [](const MessageFacts& facts) { return facts.conflicted; });
  switch (id) {
    case Guarantee::kNoLostWrites:
      return has_drain(model);
    case Guarantee::kReadYourWrites:
      return declared.claims.contains(id) && !model.feed;
    case Guarantee::kMonotonicReads:
      return declared.claims.contains(id) && (!model.feed || model.slots);
    case Guarantee::kMonotonicWrites:
    case Guarantee::kWritesFollowReads:
      return declared.claims.contains(id);
    case Guarantee::kFifo:
      return ids_tell_apart;
    case Guarantee::kCausal:
      return ids_tell_apart && declared.level >= Level::kCausal;
    case Guarantee::kTotal: {
      const bool copies_look_like_steps_back =
          !model.feed && !model.slots && declared.retries == Retries::kAtLeastOnce;
      return ids_tell_apart && declared.level == Level::kTotal && !copies_look_like_steps_back;
    }
    case Guarantee::kDelivery:
      return model.feed;
    case Guarantee::kIdentity:
    case Guarantee::kOutcome:
      return true;
    case Guarantee::kIntegrity:
      return model.history.payloads_checked;
    case Guarantee::kRealTime:
      return declared.claims.contains(id) &&
             (model.slots || (!model.feed && can_tell_linearizability(model.history)));
    case Guarantee::kNoLostUpdates:
      return !updates(model).empty();
    case Guarantee::kVirtualSynchrony:
      return model.feed && !model.history.views.empty();
    default:
      return false;  // tests/keys has the slow judge of transactions and of what is opt-in
  }
}

bool breaks(const Model& model, Guarantee id, Grounding grounding) {
  switch (id) {
    case Guarantee::kNoLostWrites:
      return breaks_no_lost_writes(model);
    case Guarantee::kReadYourWrites:
      return breaks_read_your_writes(model);
    case Guarantee::kMonotonicReads:
      return breaks_monotonic_reads(model);
    case Guarantee::kMonotonicWrites:
      return breaks_monotonic_writes(model);
    case Guarantee::kWritesFollowReads:
      return breaks_writes_follow_reads(model);
    case Guarantee::kFifo:
      return breaks_fifo(model, grounding);
    case Guarantee::kCausal:
      return breaks_causal(model);
    case Guarantee::kTotal:
      return breaks_total(model, grounding);
    case Guarantee::kDelivery:
      return breaks_delivery(model, grounding);
    case Guarantee::kIdentity:
      return breaks_identity(model);
    case Guarantee::kOutcome:
      return breaks_outcome(model);
    case Guarantee::kIntegrity:
      return breaks_integrity(model);
    case Guarantee::kRealTime:
      return model.slots ? breaks_real_time(model) : !is_linearizable(model.history);
    case Guarantee::kNoLostUpdates:
      return breaks_no_lost_updates(model);
    default:
      return false;
  }
}

bool group_breaks(const Model& model, const GroupFacts& group, Guarantee id, Grounding grounding) {
  if (id == Guarantee::kVirtualSynchrony) return group.breaks_synchrony;
  if (id == Guarantee::kDelivery && group.stayer_lacks) return true;
  const GuaranteeSet by_view{Guarantee::kFifo,
                             Guarantee::kCausal,
                             Guarantee::kTotal,
                             Guarantee::kMonotonicWrites,
                             Guarantee::kWritesFollowReads,
                             Guarantee::kDelivery};
  if (!by_view.contains(id)) return breaks(model, id, grounding);
  return std::any_of(group.views.begin(), group.views.end(),
                     [&](const History& view) { return breaks(Model(view), id, grounding); });
}

Verdict verdict_of(const Model& model, const ReferenceReport& report, bool undecided) {
  if (report.contaminated) return Verdict::kUnknown;
  if (std::find(report.answers.begin(), report.answers.end(), Answer::kBreaks) !=
      report.answers.end()) {
    return Verdict::kBreaks;
  }
  const auto& recorded = model.history.operations;
  const bool listing_failed = std::any_of(recorded.begin(), recorded.end(), [](const auto& line) {
    return line.is_drain() && line.outcome != Outcome::kOk && !line.undecodable &&
           line.slot == kNoSlot;
  });
  const bool cut_off = (model.history.has_header && !has_drain(model)) || listing_failed;
  const bool vacuous = !is_contended(model) || (model.history.faults_asked && !met_a_fault(model));
  return cut_off || vacuous || undecided ? Verdict::kUnknown : Verdict::kHolds;
}

}  // namespace

ReferenceReport reference_check(const History& history, Grounding grounding) {
  const Model model(history);
  ReferenceReport report;
  report.contaminated = is_contaminated(model);
  const bool is_group = model.feed && !(history.views.empty() && history.stalls.empty());
  const GroupFacts group = is_group ? group_facts(history) : GroupFacts();
  bool undecided = group.stalled;
  for (const Guarantee id : all_guarantees()) {
    Answer& answer = report.answers[static_cast<std::size_t>(id)];
    answer = Answer::kNotApplicable;
    if (report.contaminated || !applies(model, id)) continue;
    const bool broken =
        is_group ? group_breaks(model, group, id, grounding) : breaks(model, id, grounding);
    answer = broken ? Answer::kBreaks : Answer::kHolds;
    if (answer != Answer::kHolds || !is_undecided(model, id)) continue;
    answer = Answer::kNotApplicable;
    undecided = true;
  }
  report.verdict = verdict_of(model, report, undecided);
  return report;
}

}  // namespace causalcheck::reference
