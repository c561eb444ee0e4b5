// The part of a Runner that drives a set of nodes.

#include <algorithm>
#include <utility>

#include "checker/visible.h"
#include "harness/run/network/network_run.h"
#include "harness/run/run_parts.h"
#include "harness/store/call_breakpoint.h"
#include "harness/store/output_marks.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

// The first runs, and then one in so many, are made again to see whether the nodes repeat.
constexpr std::uint64_t kFirstRunsRepeated = 6;
constexpr std::uint64_t kRunsPerRepeat = 512;

bool needs_messages(const RunResult& result) {
  return result.report.verdict == Verdict::kBreaks || result.report.cut_off;
}

}  // namespace

void Runner::Parts::drive_network(const Plan& plan) {
  // A script in real time may outlast the watchdog, which sees progress only between requests.
  const bool is_stepwise =
      has_lost_stretch_ || call_breakpoint.is_set() || offer_.network->is_real_time;
  NetworkRun run = run_on_network(plan.script, *api_, recorder_.history(),
                                  {declared_.lag_max, is_stepwise, [this] { ++resets_; }});
  recorder_.adopt(std::move(run.history));
  judged_ = std::move(run.report);
  has_lost_stretch_ = has_lost_stretch_ || run.has_lost_request;
}

// Messages become text only in a second run of a failure. Nodes that do not repeat are always
// traced, and so is a run that the user is to see only once.
RunResult Runner::Parts::run_traced_if_needed(const Plan& plan) {
  info_.traces_messages = offer_.network->is_real_time || !unrepeatable_.empty() ||
                          adapter_is_debugged || output_is_marked;
  RunResult result = run_undisturbed(plan, nullptr, nullptr);
  const bool is_sampled =
      ++network_runs_ <= kFirstRunsRepeated || network_runs_ % kRunsPerRepeat == 0;
  if (result.failure || abandoned_ || result.has_hung) return result;
  if (!info_.traces_messages && (is_sampled || needs_messages(result))) {
    History kept = recorder_.history();
    info_.traces_messages = true;
    RunResult traced = run_undisturbed(plan, nullptr, nullptr);
    if (traced.failure || abandoned_) return traced;
    History second = recorder_.history();
    unrepeatable_ = unrepeatable_node(kept, second);
    if (is_sampled || !unrepeatable_.empty()) {
      RunResult third = run_undisturbed(plan, nullptr, nullptr);
      if (third.failure || abandoned_) return third;
      if (std::string named = unrepeatable_node(second, recorder_.history()); !named.empty())
        unrepeatable_ = std::move(named);
    }
    if (traced.report.verdict == Verdict::kBreaks ||
        (traced.report.cut_off && result.report.verdict != Verdict::kBreaks)) {
      result = std::move(traced);
      kept = std::move(second);
    }
    recorder_.adopt(std::move(kept));
    is_described_ = false;
  }
  if (unrepeatable_.empty() || recorder_.history().api_calls.empty()) return result;
  note_gap(result.coverage.left_out, Gap::kExactReplay, {}, visible(unrepeatable_));
  History noted = recorder_.history();
  Datum& offer = noted.api_calls.front().reply.result;
  offer = offer.with("network", offer["network"].with("unrepeatable", unrepeatable_));
  recorder_.adopt(std::move(noted));
  return result;
}

}  // namespace causalcheck
