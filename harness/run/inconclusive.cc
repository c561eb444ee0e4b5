#include "harness/run/inconclusive.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "checker/explain/explain_calls.h"
#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/run/coverage.h"
#include "harness/run/record/shaped_value.h"

namespace causalcheck {
namespace {

/// Whether `violation` is an error or an exit of the store, and not a wrong result.
bool is_store_error(const Violation& violation, const History& history) {
  if (violation.failure) return !history.api_calls[violation.failure->call].reply.is_ok();
  return violation.reason == Reason::kStoreFailed || violation.reason == Reason::kUndecodable;
}

/// Whether the store had certainly taken data before `cut`. An operation of the user's own may only
/// read, unless its result has changed.
bool has_taken_data(const History& history, Position cut) {
  std::map<std::string, Datum> first_results;
  for (const ApiCall& call : history.api_calls) {
    const Invocation& made = call.invocation;
    if (!call.reply.is_ok() || call.end > cut) continue;
    if (made.verb == ApiVerb::kPut || made.verb == ApiVerb::kEnqueue || commits_records(made.verb))
      return true;
    if (made.verb != ApiVerb::kOperation) continue;
    const auto first =
        first_results.try_emplace(made.way + made.arguments.json(), call.reply.result).first;
    if (first->second != call.reply.result) return true;
  }
  return std::ranges::any_of(history.operations, [cut](const Operation& o) {
    return o.is_write() && !o.is_delete && o.outcome == Outcome::kOk && o.end < cut;
  });
}

/// A store that is durable only after `sync` may keep its writes in memory until then. Returns the
/// start of its last sync before any fault, or 0.
Position last_calm_sync(const History& history) {
  const Position first_fault = history.faults.empty() ? 0 : history.faults.front().start;
  Position start = 0;
  for (const ApiCall& call : history.api_calls) {
    const bool has_synced = call.invocation.verb == ApiVerb::kSync && call.reply.is_ok();
    if (has_synced && call.end < first_fault) start = call.start;
  }
  return start;
}

}  // namespace

void doubt_unused_folder(const History& history, Report& report) {
  Position cut = 0;
  for (const FaultWindow& fault : history.faults) {
    if (fault.kind == "power-loss") cut = std::max(cut, fault.start);
  }
  if (!history.api_calls.empty() && offer_in(history).contract.needs_sync) {
    cut = std::min(cut, last_calm_sync(history));
  }
  if (has_taken_data(history, cut)) {
    cut_off_by(
        "the writes changed no file in CAUSALCHECK_FOLDER, so a power loss there proves nothing",
        report);
  }
}

void cut_off_by(std::string why, Report& report) {
  if (report.contaminated) return;
  report.cut_off = true;
  doubt(std::move(why), report);
}

bool has_unexplained_errors(const RunResult& result) {
  return std::ranges::any_of(result.calls,
                             [](const CallOutcomes& calls) { return calls.unexplained.calls > 0; });
}

void add_unexplained_errors(const History& history, RunResult& result) {
  for (const RecordedCall& call : history.calls) {
    if (!call.is_unexplained) continue;
    std::string kind = error_fingerprint(call);
    if (std::ranges::count(result.errors, kind, &UnexplainedError::fingerprint) > 0) continue;
    // The check of a whole API has named the call already.
    if (result.errors.empty() && history.is_scripted && history.api_calls.empty()) {
      doubt(kUnexplainedError, result.report);
    }
    result.errors.push_back({std::move(kind), call.method});
  }
}

void excuse_store(const std::string& why, const History& history, RunResult& result) {
  Report& report = result.report;
  result.errors.clear();
  if (result.failure) result.failure->text += '\n' + why;
  if (result.failure || report.contaminated) return;
  if (report.verdict != Verdict::kBreaks && !report.cut_off && !has_unexplained_errors(result)) {
    return;
  }
  for (Judgement& judgement : report.guarantees) {
    if (judgement.answer != Answer::kBreaks) continue;
    if (judgement.violation && !is_store_error(*judgement.violation, history)) continue;
    judgement = {.why = why, .claimed = judgement.claimed, .undecided = true};
  }
  if (first_broken(report) != nullptr) return;
  // The run may lack a verdict for another reason too.
  const bool has_reason = report.verdict == Verdict::kUnknown && report.cut_off;
  report.why = has_reason ? report.why + "; also, " + why : why;
  report.cut_off = true;
  conclude(report);
}

std::string advice_on_values(const Recorder& recorder) {
  for (const auto& [operation, value] : recorder.unusual_values()) {
    if (recorder.history().operations[operation].outcome != Outcome::kInfo) continue;
    return fmt::format(
        "\na write of {} was not acknowledged; --vary keys,bursts leaves such values out",
        value_text(value));
  }
  return {};
}

std::string final_read_failure(const History& history, const std::string& error) {
  if (!keeps_only_latest(history.declared)) {
    return "the log could not be listed at the end: " + error;
  }
  const bool only_without_value = std::ranges::all_of(history.operations, [&](const Operation& o) {
    return !o.is_drain() || o.outcome == Outcome::kOk || may_find_no_value(history, o);
  });
  const bool advises = only_without_value && history.faults.empty();
  return fmt::format("a key could not be read at the end{}: {}", advises ? kMissingKeyAdvice : "",
                     error);
}

}  // namespace causalcheck
