// What the faults of a run do to the nodes and servers of a backend.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/faults/fault_injector.h"
#include "harness/faults/long_fault_driver.h"

namespace causalcheck {
namespace {

// What is done to a server is done by then: it may have to start twice, on a busy machine.
constexpr Time kWorkLimit = std::chrono::minutes(2);

const char* work_of(FaultKind kind) {
  switch (kind) {
    case FaultKind::kPause:
      return "pausing";
    case FaultKind::kDelay:
      return "slowing down";
    case FaultKind::kPartition:
      return "cutting off";
    default:
      return "restarting";
  }
}

/// `node` is one of `busy` as long as this lives, also when what is done to it throws.
class AtWork {
 public:
  AtWork(std::set<std::string>& busy, const std::string& node) : busy_(busy), node_(node) {
    busy_.insert(node_);
  }
  ~AtWork() { busy_.erase(node_); }
  AtWork(const AtWork&) = delete;
  AtWork& operator=(const AtWork&) = delete;

 private:
  std::set<std::string>& busy_;
  const std::string& node_;
};

}  // namespace

// A run has a long fault or short ones, never both.
std::optional<Time> FaultInjector::healed_at() const {
  return long_fault_ == nullptr ? healed_at_ : long_fault_->healed_at();
}

bool FaultInjector::explains_outage(Time recovery) const {
  if (problem_) return false;
  if (!busy_nodes_.empty() || !node_windows_.empty()) return true;
  if (long_fault_ != nullptr && long_fault_->is_in_effect()) return true;
  const std::optional<Time> healed = healed_at();
  return healed && scheduler_.now() < *healed + recovery;
}

void FaultInjector::inject(const ClientInfo& client, Runtime& runtime, const ScriptFault& fault) {
  const HarnessScope here(scheduler_);
  FaultedClient& target = client_of(client, runtime);
  fiber_call().start = 0;
  if (!stopped_ && unleash(target, {fault.kind, fault.how}) && target.strike.kind) strike(target);
}

void FaultInjector::heal(Runtime& runtime) {
  constexpr Time kSettlePollInterval = std::chrono::milliseconds(2);
  const bool was_stopped = stopped_;
  stop();
  if (!was_stopped) stopped_ = false;
  while (!settled()) runtime.sleep_until(runtime.now() + kSettlePollInterval);
}

void FaultInjector::strike(FaultedClient& client) {
  if (cuts_folder(client.strike)) {
    if (const std::optional<Cut> cut = aim_cut(client)) make_cut(*cut);
    return;
  }
  const DrawnFault fault = std::exchange(client.strike, {});
  if (stopped_ || long_fault_ != nullptr) return;
  const std::string& node = nodes_[(fault.parameter >> 3U) % nodes_.size()];
  const bool is_struck = std::any_of(node_windows_.begin(), node_windows_.end(),
                                     [&](const NodeWindow& open) { return open.node == node; });
  if (is_struck || busy_nodes_.contains(node)) return;
  strike_node(client, *fault.kind, node, fault_length(fault.parameter >> 5U) * 4);
}

void FaultInjector::strike_node(FaultedClient& client, FaultKind kind, const std::string& node,
                                Time length) {
  Result<void> done{};
  const std::size_t window = began(kind, node);
  const Time began_at = scheduler_.now();
  {
    const AtWork busy(busy_nodes_, node);
    const OperationScope there(
        scheduler_, {CallKind::kOther, work_of(kind), node.c_str(), began_at + kWorkLimit});
    switch (kind) {
      case FaultKind::kCrash:
        done = powers_.crash->crash_and_restart(node, *client.raw);
        break;
      case FaultKind::kPowerLoss:
        done = powers_.power->lose_power(node, *client.raw);
        break;
      case FaultKind::kPause:
        done = powers_.pause->pause(node);
        break;
      case FaultKind::kDelay:
        done = powers_.lag->slow(node, length / 2);
        break;
      default:
        done = powers_.partition->cut(node);
        break;
    }
  }
  // A server may take longer to come back than the call has in whose middle this happens.
  checked_.excuse(scheduler_.now() - began_at);
  // Only a store in this process has no servers or machine that could be to blame.
  const bool is_in_process = powers_.servers == nullptr && powers_.reports_crashes == nullptr;
  if (done.has_error() && is_in_process && !failure_ &&
      (kind == FaultKind::kCrash || kind == FaultKind::kPowerLoss)) {
    failure_ = {StoreFailure::Kind::kRecovery,
                "the store did not open again: " + done.error().text};
  }
  if (done.has_error()) not_injected_.push_back(recorder_.start_of_fault(window));
  if (done.has_error() && !problem_) {
    problem_ = fmt::format("{} of node '{}' failed: {}", to_string(kind), node, done.error().text);
  }
  if (kind == FaultKind::kCrash || kind == FaultKind::kPowerLoss || done.has_error()) {
    healed_at_ = scheduler_.now();
    return ended(window);
  }
  node_windows_.push_back({kind, node, window});
  close_later(client, client.raw->now() + length, [this, window] {
    const auto open = std::find_if(node_windows_.begin(), node_windows_.end(),
                                   [&](const NodeWindow& w) { return w.window == window; });
    if (open == node_windows_.end()) return;
    const NodeWindow closing = *open;
    node_windows_.erase(open);
    close_node(closing);
  });
}

void FaultInjector::close_node(const NodeWindow& window) {
  const Result<void> healed = [&] {
    const AtWork busy(busy_nodes_, window.node);
    const BackendScope there(scheduler_);
    if (window.kind == FaultKind::kPause) return powers_.pause->resume(window.node);
    if (window.kind == FaultKind::kDelay) return powers_.lag->catch_up(window.node);
    return powers_.partition->heal(window.node);
  }();
  if (healed.has_error() && !problem_) {
    problem_ = fmt::format("node '{}' did not recover from {}: {}", window.node,
                           to_string(window.kind), healed.error().text);
  }
  healed_at_ = scheduler_.now();
  ended(window.window);
}

}  // namespace causalcheck
