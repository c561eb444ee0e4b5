#include "harness/campaign/replay/replay_pass.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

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

}  // namespace causalcheck
