#include "harness/campaign/replay/replay_pass.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

#include "checker/model/call_errors.h"
#include "harness/run/burst.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

/// A call of either kind of history.
struct ReplayedCall {
  std::string method{};
  std::optional<std::string> error{};
  Position start = 0;
  Position end = 0;
};

std::vector<ReplayedCall> replayed_calls(const History& history) {
  std::vector<ReplayedCall> calls;
  for (const ApiCall& call : history.api_calls) {
    const bool is_skipped = call.reply.status == ApiReply::Status::kSkipped;
    // A cursor that now ends at the right row is not moved further.
    if (is_skipped && call.invocation.on.is_number()) continue;
    const auto index = static_cast<std::size_t>(&call - history.api_calls.data());
    if (!call.reply.is_ok() && !is_skipped && model::meets_closed_store(index, history)) continue;
    calls.push_back({call.invocation.method(), {}, call.start, call.end == 0 ? kNever : call.end});
    if (!call.reply.is_ok()) calls.back().error = is_skipped ? "skipped" : call.reply.result.text();
  }
  if (!calls.empty()) return calls;
  for (const RecordedCall& call : history.calls) {
    calls.push_back({call.method, {}, call.start, call.end == 0 ? kNever : call.end});
    if (!call.error.empty()) calls.back().error = call.error;
  }
  return calls;
}

// The fix of a bug may be to fail a call: after an I/O error, in a partition, or for a conflict. A
// store that has restarted has to answer again.
bool may_rightly_fail(const ReplayedCall& call, const std::vector<ReplayedCall>& all,
                      const History& history) {
  const auto disturbs = [&call](const FaultWindow& fault) {
    const bool is_restart = fault.kind == "crash" || fault.kind == "power-loss";
    return fault.start < call.end && (!is_restart || fault.end > call.start);
  };
  const auto wins = [&call](const ReplayedCall& other) {
    return !other.error && other.start < call.end && other.end > call.start;
  };
  return std::ranges::any_of(history.faults, disturbs) || std::ranges::any_of(all, wins);
}

/// Names a method that fails without cause more often than it failed in `then`. Empty if none does.
std::string new_failure_in(const History& now, const History* then) {
  std::map<std::string, std::ptrdiff_t> allowed;
  for (const ReplayedCall& call :
       then == nullptr ? std::vector<ReplayedCall>() : replayed_calls(*then)) {
    if (call.error) ++allowed[call.method];
  }
  const std::vector<ReplayedCall> calls = replayed_calls(now);
  for (const ReplayedCall& call : calls) {
    if (call.error && !may_rightly_fail(call, calls, now) && --allowed[call.method] < 0) {
      return call.method + " no longer succeeds: " + *call.error;
    }
  }
  return {};
}

}  // namespace

void ReplayPass::add(const RunResult& run, const History& history) {
  if (!unanswered_.empty()) unanswered_ = new_failure_in(history, recorded_);
  offer_ = offer_in(history);
  calls_ += run.report.counts.operations;
  overlaps_ += run.report.counts.overlaps;
  has_closed_ = has_closed_ || std::ranges::any_of(history.api_calls, [](const ApiCall& call) {
                  return call.invocation.closes_while_busy() &&
                         call.reply.status != ApiReply::Status::kSkipped;
                });
  if (run.report.verdict == Verdict::kBreaks) went_wrong_ = "it failed again";
  if (went_wrong_) return;
  const auto error = std::ranges::find_if(history.calls, &RecordedCall::is_unexplained);
  if (!run.errors.empty() && error != history.calls.end()) {
    went_wrong_ = error->method + " failed: " + error->error;
  } else if (run.report.cut_off || run.report.contaminated) {
    went_wrong_ = "the replay has no verdict: " + run.report.why;
  }
}

std::string ReplayPass::problem() const { return went_wrong_.value_or(unanswered_); }

std::string ReplayPass::difference(const Plan& plan, std::string_view sentence) const {
  if (offer_.json.is_null()) return {};
  const auto has = [&plan](const auto& fits) { return std::ranges::any_of(plan.script, fits); };
  if (!has_closed_ &&
      has([](const ScriptEntry& one) { return one.invocation.closes_while_busy(); }))
    return "it needs close in the table, and concurrent_close in the contract";
  const bool had_stable_results = recorded_ != nullptr
                                      ? offer_in(*recorded_).contract.has_stable_results
                                      : sentence.contains("an earlier result of ");
  if (had_stable_results && !offer_.contract.has_stable_results)
    return "it failed with stable_results, which the contract no longer has";
  if (!offer_.overlaps && has([](const ScriptEntry& one) { return one.start != 0; }))
    return "its calls overlapped, and this table lets none overlap";
  if (calls_in_bursts(plan.script) > 0 && overlaps_ * kBurstCallsPerOverlap < calls_)
    return "hardly any calls of its burst overlapped, which needs two free cores";
  return {};
}

}  // namespace causalcheck
