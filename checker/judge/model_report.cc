#include "checker/judge/model_report.h"

#include <algorithm>

#include "checker/judge/availability.h"
#include "checker/model/model.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

Counts counts_of_calls(const History& history) {
  Counts counts;
  Position until = 0;
  for (const ApiCall& call : history.api_calls) {
    if (call.reply.status == ApiReply::Status::kSkipped || call.invocation.verb >= ApiVerb::kOpen) {
      continue;
    }
    ++counts.operations;
    ++(row_of(call.invocation.verb).writes ? counts.publishes : counts.observes);
    if (call.start < until) ++counts.overlaps;
    if (call.reply.is_unknown()) ++counts.info;
    if (call.reply.status == ApiReply::Status::kRejected) ++counts.fail;
    until = std::max(until, call.end);
  }
  return counts;
}

// The search for an order is what checks these claims. Its failures count under `model`.
void credit_searches(const History& history, const model::Result& found, Report& report) {
  if (found.ordered == 0 || found.failure || found.is_undecided) return;
  const bool transacts = std::ranges::all_of(history.api_calls, [](const ApiCall& call) {
    return call.invocation.verb == ApiVerb::kTransact || call.invocation.verb == ApiVerb::kOpen;
  });
  for (const Guarantee id :
       {Guarantee::kRealTime, Guarantee::kSerializable, Guarantee::kStrictSerializable}) {
    if (!is_claimed(history.declared, id) || transacts == (id == Guarantee::kRealTime)) continue;
    report[id] = {.answer = Answer::kHolds, .judged = found.ordered, .claimed = true};
  }
}

}  // namespace

Report judge_against_model(const History& history) {
  Report report;
  for (Judgement& judgement : report.guarantees) judgement.why = kOnlyModel;
  report[Guarantee::kAvailability] = judge_availability(history);
  report.counts = counts_of_calls(history);
  Judgement& judgement = report[Guarantee::kModel];
  if (history.declared.waived.contains(Guarantee::kModel)) {
    judgement.why = "not offered by these settings";
    report.vacuous = true;
  } else {
    const model::Result found = model::check_calls(history);
    const auto decided = std::count(found.decided.begin(), found.decided.end(), true);
    judgement = {
        .answer = Answer::kHolds, .judged = static_cast<std::uint64_t>(decided), .claimed = true};
    report.decided_calls = found.decided;
    report.vacuous = found.checked == 0 || (found.is_undecided && !found.failure);
    credit_searches(history, found, report);
    if (found.failure) {
      judgement.answer = Answer::kBreaks;
      judgement.broken = 1;
      judgement.violation = {.guarantee = Guarantee::kModel,
                             .reason = Reason::kAgainstModel,
                             .anomaly = model::kind_of(*found.failure, history)};
    } else if (found.is_undecided) {
      judgement = {.why = "undecided: the calls have too many possible orders",
                   .claimed = true,
                   .undecided = true};
      report.why = judgement.why;
    }
  }
  if (first_broken(report) != nullptr) {
    report.verdict = Verdict::kBreaks;
    report.why.clear();
  } else if (const ApiCall* const failed = model::first_unexplained(history)) {
    report.cut_off = true;
    report.why = visible(failed->invocation.method()) +
                 " failed, and no fault explains it: " + visible(failed->reply.result.text());
  } else if (report.why.empty() && report.vacuous) {
    report.why = "no call had a result to check";
  } else if (report.why.empty()) {
    report.verdict = Verdict::kHolds;
  }
  return report;
}

}  // namespace causalcheck
