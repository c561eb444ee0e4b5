#include "harness/run/network/network_runner.h"

#include <fstream>
#include <utility>

#include "checker/visible.h"
#include "harness/run/network/network_run.h"
#include "harness/store/call_breakpoint.h"
#include "harness/store/output_marks.h"
#include "harness/store/simulated.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {
namespace {

// The first runs, and then one in so many, are made again to see whether the nodes repeat.
constexpr std::uint64_t kFirstRunsRepeated = 6;
constexpr std::uint64_t kRunsPerRepeat = 512;
// A burst that has not ended after so many messages is a storm. A script needs seconds for them.
constexpr std::uint32_t kBurstMax = 300'000;

bool needs_messages(const RunResult& result) {
  return result.report.verdict == Verdict::kBreaks || result.report.cut_off;
}

}  // namespace

bool NetworkRunner::drive(const Plan& plan, OffersApi& api, Time lag_max, bool is_repeat,
                          std::function<void()> on_progress) {
  // A script in real time may outlast the watchdog, which sees progress only between requests.
  const bool is_stepwise = is_repeat || call_breakpoint.is_set() || offer_.network->is_real_time;
  NetworkRun run =
      run_on_network(plan.script, api, recorder_.history(),
                     {lag_max, is_stepwise, std::move(on_progress), info_.burst_max > 0,
                      plan.network_events_max, info_.traces_messages});
  recorder_.adopt(std::move(run.history));
  judged_ = std::move(run.report);
  has_storm_ = run.has_storm;
  needs_trace_ = run.needs_trace;
  return is_repeat || run.has_lost_request;
}

// A process that dies takes the trace of its last request with it. So when such a run is repeated,
// the nodes also write their trace to a file. Without the file, the failure only shows less.
void NetworkRunner::before_reset(bool is_repeat) {
  judged_.reset();
  info_.journal.clear();
  if (!is_repeat || !info_.traces_messages || !reads_journal_) return;
  if (!journal_folder_) {
    if (auto made = TemporaryFolder::make("journal")) journal_folder_.emplace(*std::move(made));
  }
  if (journal_folder_ && std::ofstream(journal_folder_->path() + "/journal"))
    info_.journal = journal_folder_->path() + "/journal";
}

// An event loop stops early in a burst of messages. Only a second run with a high limit shows
// whether the burst ends. That is slow, so it is not repeated for a store whose bursts only grow.
RunResult NetworkRunner::run_past_bursts(const RunOnce& once) {
  const auto run_up_to = [&](std::uint32_t burst_max) {
    info_.burst_max = burst_max;
    has_storm_ = needs_trace_ = false;
    return once();
  };
  RunResult result = run_up_to(0);
  if (!has_storm_ || result.failure || bursts_ == Bursts::kGrow) return result;
  result = run_up_to(offer_.contract.has_endless_messages ? UINT32_MAX : kBurstMax);
  if (!has_storm_ || result.failure) {
    if (!result.failure && !result.report.cut_off) bursts_ = Bursts::kEnd;
    return result;
  }
  if (bursts_ == Bursts::kUnknown) bursts_ = Bursts::kGrow;
  return run_up_to(0);
}

// Messages become text only in a second run of a failure. Nodes that do not repeat are always
// traced, and so is a run that the user is to see only once.
RunResult NetworkRunner::run(const RunOnce& once, const History* recorded) {
  reads_journal_ = recorded == nullptr || !lacks_journal(*recorded);
  info_.traces_messages = offer_.network->is_real_time || !unrepeatable_.empty() ||
                          adapter_is_debugged || output_is_marked;
  RunResult result = run_past_bursts(once);
  if (needs_trace_) {
    info_.traces_messages = true;
    result = run_past_bursts(once);
  }
  const bool is_sampled = ++runs_ <= kFirstRunsRepeated || runs_ % kRunsPerRepeat == 0;
  if (result.failure || result.has_hung) return result;
  if (!info_.traces_messages && (is_sampled || needs_messages(result))) {
    History kept = recorder_.history();
    info_.traces_messages = true;
    RunResult traced = once();
    if (traced.failure) return traced;
    History second = recorder_.history();
    unrepeatable_ = unrepeatable_node(kept, second);
    if (is_sampled || !unrepeatable_.empty()) {
      RunResult third = once();
      if (third.failure) return third;
      if (std::string named = unrepeatable_node(second, recorder_.history()); !named.empty())
        unrepeatable_ = std::move(named);
    }
    if (traced.report.verdict == Verdict::kBreaks ||
        (traced.report.cut_off && result.report.verdict != Verdict::kBreaks)) {
      result = std::move(traced);
      kept = std::move(second);
    }
    recorder_.adopt(std::move(kept));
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
