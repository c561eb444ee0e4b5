#include "checker/judge/model_report.h"

#include <algorithm>
#include <memory>

#include "checker/judge/availability.h"
#include "checker/judge/maelstrom/requests.h"
#include "checker/judge/table_transactions.h"
#include "checker/model/model.h"
#include "checker/model/open_transactions.h"
#include "checker/model/replicas.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

Counts counts_of_calls(const History& history) {
  Counts counts;
  Position until = 0;
  for (const ApiCall& call : history.api_calls) {
    if (call.reply.status == ApiReply::Status::kSkipped ||
        row_of(call.invocation.verb).is_record()) {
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

void record_failure(Guarantee id, const model::Failure& failure, const History& history,
                    Report& report) {
  report[id].answer = Answer::kBreaks;
  report[id].broken = 1;
  report[id].violation = {.guarantee = id,
                          .reason = Reason::kAgainstModel,
                          .anomaly = model::kind_of(failure, history),
                          .failure = {std::make_shared<const model::Failure>(failure)}};
}

// Where each read must show the latest write, the model is the evidence for all of these.
void credit_exact_reads(const History& history, const model::Contract& contract, Report& report) {
  using enum Guarantee;
  std::uint64_t writes = 0;  // that a read has shown
  for (std::size_t i = 0; i < report.decided_calls.size(); ++i) {
    const ApiVerb verb = history.api_calls[i].invocation.verb;
    if (report.decided_calls[i] && row_of(verb).writes && row_of(verb).is_on_map()) ++writes;
  }
  for (const Guarantee id :
       {kNoLostWrites, kReadYourWrites, kMonotonicReads, kMonotonicWrites, kWritesFollowReads,
        kFifo, kCausal, kIntegrity, kRealTime, kConvergence}) {
    const bool applies = id == kRealTime ? !contract.is_one_session || contract.is_serial
                                         : id != kNoLostWrites || !contract.evicts;
    if (writes == 0 || !applies || !is_claimed(history.declared, id)) continue;
    report[id] = {.answer = Answer::kHolds, .judged = report[id].judged + writes, .claimed = true};
  }
}

// Calls that cannot overlap are serial, so there the model is the evidence for every isolation
// level.
void credit_serial_transactions(const History& history, Report& report) {
  std::uint64_t decided = 0;
  for (std::size_t i = 0; i < report.decided_calls.size(); ++i) {
    if (report.decided_calls[i] && history.api_calls[i].invocation.verb == ApiVerb::kTransact)
      ++decided;
  }
  for (const Guarantee id : all_guarantees()) {
    const bool is_open = report[id].answer == Answer::kNotApplicable && !report[id].undecided;
    if (decided == 0 || !is_open || !is_of_transactions(id) || !is_claimed(history.declared, id))
      continue;
    report[id] = {.answer = Answer::kHolds, .judged = decided, .claimed = true};
  }
}

// At every level, the model rejects a value that nobody wrote.
void credit_integrity(const History& history, Report& report) {
  const Judgement& model = report[Guarantee::kModel];
  if (model.answer == Answer::kHolds && model.judged > 0 &&
      is_claimed(history.declared, Guarantee::kIntegrity)) {
    report[Guarantee::kIntegrity] = model;
  }
}

void judge_replicas_of_table(const History& history, Report& report) {
  const model::Contract contract = model::contract_of(offer_in(history), history.declared);
  judge_table_transactions(history, contract, report);
  if (contract.sees_latest()) {
    credit_exact_reads(history, contract, report);
    if (contract.is_serial) credit_serial_transactions(history, report);
  } else {
    credit_integrity(history, report);
  }
  for (const auto& [id, found] : model::check_replicas(history)) {
    if (contract.sees_latest() && !found.failure) continue;
    if (found.checked > 0 || found.failure) {
      report[id] = {.answer = Answer::kHolds, .judged = found.checked, .claimed = true};
    }
    if (found.failure) record_failure(id, *found.failure, history, report);
    for (std::size_t i = 0; i < found.decided.size(); ++i) {
      if (found.decided[i]) report.decided_calls[i] = true;
    }
  }
}

// The search for views, or for one order, is what checks these claims of the user's operations.
void credit_own_operations(const History& history, Report& report) {
  using enum Guarantee;
  for (const Guarantee id : {kReadYourWrites, kMonotonicReads, kCausal}) {
    if (is_claimed(history.declared, id) && report[kModel].judged > 0) report[id] = report[kModel];
  }
}

void credit_log(const History& history, const model::Result& found, Report& report) {
  for (const auto& [id, count] : found.judged) {
    if (id != Guarantee::kModel && is_claimed(history.declared, id))
      report[id] = {.answer = Answer::kHolds, .judged = count, .claimed = true};
  }
}

void judge_requests(const History& history, Report& report) {
  model::Result all;
  for (const auto& [id, found] : check_requests(history)) {
    if (found.is_undecided && !found.failure) {
      report.why = "undecided: the calls have too many possible outcomes";
      report[id] = {.why = report.why, .claimed = true, .undecided = true};
      continue;
    }
    report[id] = {.answer = Answer::kHolds, .judged = found.checked, .claimed = true};
    if (found.failure) record_failure(id, *found.failure, history, report);
    all.add(found);
  }
  report.decided_calls = all.decided;
  report.decided_calls.resize(history.api_calls.size());
  report.vacuous = all.checked == 0;
}

}  // namespace

Report judge_against_model(const History& history) {
  Report report;
  for (Judgement& judgement : report.guarantees) judgement.why = kOnlyModel;
  report.counts = counts_of_calls(history);
  if (const ApiCall* const beside = model::call_beside_transaction(history)) {
    report.cut_off = true;
    report.why = visible(beside->invocation.method()) +
                 " was called while a transaction was open; commit or roll back first";
    return report;
  }
  report[Guarantee::kAvailability] = judge_availability(history);
  Judgement& judgement = report[Guarantee::kModel];
  if (history.declared.waived.contains(Guarantee::kModel)) {
    judgement.why = "not offered by these settings";
    report.vacuous = true;
  } else if (has_maelstrom_requests(history)) {
    judge_requests(history, report);
  } else {
    const model::Result found = model::check_calls(history);
    const auto decided = std::count(found.decided.begin(), found.decided.end(), true);
    judgement = {
        .answer = Answer::kHolds, .judged = static_cast<std::uint64_t>(decided), .claimed = true};
    report.decided_calls = found.decided;
    report.vacuous = found.checked == 0 || (found.is_undecided && !found.failure);
    credit_searches(history, found, report);
    if (found.failure) {
      report[found.failure->guarantee].claimed = true;
      record_failure(found.failure->guarantee, *found.failure, history, report);
    } else if (found.is_undecided) {
      judgement = {.why = "undecided: the calls have too many possible orders",
                   .claimed = true,
                   .undecided = true};
      report.why = judgement.why;
      judge_replicas_of_table(history, report);
    } else if (model::has_own_model(history)) {
      credit_own_operations(history, report);
    } else if (model::is_of_log(history)) {
      credit_log(history, found, report);
    } else {
      judge_replicas_of_table(history, report);
    }
  }
  if (const ApiCall* const failed =
          first_broken(report) ? nullptr : model::first_unexplained(history)) {
    report.cut_off = true;
    report.why = visible(failed->invocation.method()) +
                 " failed, and no fault explains it: " + visible(failed->reply.result.text());
  } else if (report.why.empty() && report.vacuous) {
    report.why = "no call had a result to check";
  }
  conclude(report);
  return report;
}

}  // namespace causalcheck
