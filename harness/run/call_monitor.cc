#include "harness/run/call_monitor.h"

#include <algorithm>
#include <chrono>

#include "checker/judge/fault_overlap.h"
#include "harness/run/coverage.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {
namespace {

// So many errors in a row are an outage. One that is a little shorter still shows, by ending, that
// the store comes back.
constexpr std::uint64_t kOutageErrors = 5;
constexpr std::uint64_t kEndedOutageErrors = 3;
constexpr Time kShortestRecoveryPause = std::chrono::milliseconds(2);
// Each run that ends before the store is back makes the shortest pause 16 times as long.
constexpr std::uint32_t kPauseBitsPerOpenRun = 4;
constexpr std::uint32_t kOpenRunsMax = 3;
// These leave a client's connections as they were. A delay may not: one that is too long ends them.
constexpr FaultSet kWithoutAftermath{FaultKind::kSkew, FaultKind::kOffline,
                                     FaultKind::kRestartClient};

bool has_aftermath(const FaultWindow& window) {
  const std::optional<FaultKind> kind = parse_fault_kind(window.kind);
  return !kind || !kWithoutAftermath.contains(*kind);
}

void count_error(CallErrors& errors, const Error& error) {
  if (errors.calls++ == 0) errors.first = error.text;
}

bool is_rejected_write(CallType type, const Error& error) {
  return (type == CallType::kWrite || type == CallType::kDelete) &&
         error.code == ErrorCode::kRejected;
}

}  // namespace

void CallMonitor::begin(const History& history, std::optional<Time> recovery) {
  history_ = &history;
  recovery_ = recovery;
  outcomes_ = {};
  clients_.clear();
  series_.clear();
  pause_ = Time::zero();
}

CallMonitor::ClientState& CallMonitor::state_of(ClientId client) {
  if (clients_.size() <= client) clients_.resize(std::size_t{client} + 1);
  return clients_[client];
}

void CallMonitor::succeeded(CallType type, OperationIndex operation) {
  ++outcomes_of(type).succeeded;
  answered(type, operation);
}

void CallMonitor::count_apart(CallType type, const Error* error) {
  CallOutcomes& outcomes = outcomes_of(type);
  ++outcomes.calls;
  if (error == nullptr) {
    ++outcomes.succeeded;
    return;
  }
  if (is_rejected_write(type, *error)) ++outcomes.avoidable;
  const bool is_busy = type == CallType::kMaintain && error->code == ErrorCode::kRejected;
  (is_busy ? outcomes.refused : outcomes.unexplained).merge({1, error->text});
}

void CallMonitor::refused(CallType type, OperationIndex operation, const Error& error) {
  count_error(outcomes_of(type).refused, error);
  answered(type, operation);
}

void CallMonitor::answered(CallType type, OperationIndex operation) {
  ++outcomes_of(type).calls;
  pause_ = Time::zero();
  if (series_.empty() && history_->faults.empty() && !follows_node_fault_) return;
  const Operation& call = history_->operations[operation];
  Health& health = state_of(call.client).health[static_cast<std::size_t>(type)];
  health.starts[health.in_a_row++ % kSuccessesToRecover] = call.start;
  if (health.in_a_row >= kSuccessesToRecover) {
    health.well_from = *std::ranges::min_element(health.starts) + 1;
  }
  const auto series = series_.find({type, call.topic});
  if (series == series_.end()) return;
  if (series->second.recovering.calls >= kEndedOutageErrors) {
    ++outcomes_of(type).outages_ended;
    runs_left_open_ = 0;
  }
  series_.erase(series);
}

CallMonitor::Cause CallMonitor::cause_of(CallType type, const Operation& operation, Time now) {
  // Positions are counted from 1 here, so that 0 is "never" and 1 the end of the previous run.
  Position last_end = follows_node_fault_ ? 1 : 0;
  bool strikes_cluster = false;
  for (const FaultWindow& window : history_->faults) {
    const std::optional<ClientId> client = client_concerned(window, *history_);
    if (client && *client != operation.client) continue;
    if (window.end >= operation.start) return Cause::kFault;
    if (client && !has_aftermath(window)) continue;
    last_end = std::max(last_end, window.end + 1);
    // One node may answer while another one is still on its way back.
    strikes_cluster = strikes_cluster || (!client && history_->nodes.size() > 1);
  }
  if (last_end == 0) return Cause::kNone;
  ClientState& client = state_of(operation.client);
  if (!strikes_cluster && client.health[static_cast<std::size_t>(type)].well_from >= last_end) {
    return Cause::kNone;
  }
  if (std::exchange(client.fault_end, last_end) != last_end) client.failing_since = now;
  return Cause::kRecovery;
}

void CallMonitor::failed(CallType type, OperationIndex operation, const Error& error, Time now) {
  CallOutcomes& outcomes = outcomes_of(type);
  ++outcomes.calls;
  pause_ = Time::zero();
  was_unexplained_ = false;
  // The deadline of a receive is the harness's polling interval: a round trip may well take longer.
  if (type == CallType::kReceive && error.code == ErrorCode::kDeadline) {
    return count_error(outcomes.refused, error);
  }
  const Operation& call = history_->operations[operation];
  const Cause cause = cause_of(type, call, now);
  was_unexplained_ = cause == Cause::kNone;
  if (cause == Cause::kFault) return;
  ClientState& client = state_of(call.client);
  client.health[static_cast<std::size_t>(type)].in_a_row = 0;
  Series& series = series_.try_emplace({type, call.topic}, Series{.since = now}).first->second;
  const Time failing_for = now - client.failing_since;
  const bool is_late = cause == Cause::kRecovery && recovery_ && failing_for >= *recovery_;
  if (cause == Cause::kNone || is_late) {
    const bool all_avoidable = outcomes.avoidable == outcomes.unexplained.calls;
    if (is_rejected_write(type, error) ||
        (type == CallType::kRead && all_avoidable && may_find_no_value(*history_, call))) {
      ++outcomes.avoidable;
    }
    count_error(outcomes.unexplained, error);
    count_error(series.unexplained, error);
    if (is_late && now - series.since >= *recovery_) {
      count_error(outcomes.overdue, error);
      gave_up_ = true;
    }
    return;
  }
  count_error(outcomes.recovering, error);
  count_error(series.recovering, error);
  if (!recovery_ || gave_up_) return;
  const Time shortest = kShortestRecoveryPause * (1U << (kPauseBitsPerOpenRun * runs_left_open_));
  pause_ = std::min(std::max(failing_for, shortest), *recovery_ / 4);
  series.awaited_until = now + 2 * pause_ + *recovery_ / 10;
}

bool CallMonitor::awaits_reads(Time now) const {
  return !gave_up_ && std::ranges::any_of(series_, [now](const auto& entry) {
    return entry.first.first == CallType::kRead && now < entry.second.awaited_until;
  });
}

AllCallOutcomes CallMonitor::finish() {
  bool left_open = false;
  for (auto& [key, series] : series_) {
    CallOutcomes& outcomes = outcomes_of(key.first);
    if (series.unexplained.calls > outcomes.final_series.calls) {
      outcomes.final_series = series.unexplained;
    }
    if (series.recovering.calls < kOutageErrors) continue;
    outcomes.outages_open.merge({1, series.recovering.first});
    left_open = true;
  }
  series_.clear();
  if (left_open) runs_left_open_ = std::min(runs_left_open_ + 1, kOpenRunsMax);
  follows_node_fault_ =
      recovery_ && std::ranges::any_of(history_->faults, [this](const FaultWindow& window) {
        return !client_concerned(window, *history_);
      });
  return std::exchange(outcomes_, {});
}

}  // namespace causalcheck
