#include "harness/faults/long_fault_driver.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/json/json_text.h"
#include "harness/plan/long_fault.h"
#include "harness/secrets.h"

namespace causalcheck {
namespace {

using OutageTarget = LongFault::Target;

constexpr Time kOutageWorkLimit = std::chrono::minutes(3);
constexpr Time kPhasePollInterval = std::chrono::milliseconds(2);
constexpr Time kLeaderPollInterval = std::chrono::milliseconds(50);
constexpr Time kShortestCallLimit = std::chrono::milliseconds(200);
// PlannedCall::due_ms of a call between the trigger and the moment the fault took effect, and of a
// call at that moment.
constexpr std::uint32_t kDueAtTrigger = 1;
constexpr std::uint32_t kDueAtEffect = 2;
constexpr std::size_t kLeaderShownMax = 200;

// The target of the fault's window in the history.
std::string outage_text(const Outage& outage, OutageTarget target) {
  if (target != OutageTarget::kOneWay && target != OutageTarget::kBridge) {
    return fmt::format("{}", fmt::join(outage.nodes, ","));
  }
  std::vector<std::string> links;
  for (const auto& [from, to] : outage.links) links.push_back(fmt::format("{}>{}", from, to));
  return fmt::format("{}", fmt::join(links, ","));
}

}  // namespace

Outage outage_of(const LongFault& fault, const std::vector<std::string>& nodes, std::size_t leader,
                 bool cuts_links) {
  // The leader comes first, and the followers in an order that `pick` rotates.
  std::vector<std::string> order = nodes;
  std::rotate(order.begin(), order.begin() + static_cast<std::ptrdiff_t>(leader), order.end());
  const auto turn = static_cast<std::ptrdiff_t>(fault.pick % (order.size() - 1));
  std::rotate(order.begin() + 1, order.begin() + 1 + turn, order.end());
  const auto part = [&order](std::size_t from, std::size_t count) {
    const auto first = order.begin() + static_cast<std::ptrdiff_t>(from);
    return std::vector<std::string>(first, first + static_cast<std::ptrdiff_t>(count));
  };
  const std::size_t minority = std::max<std::size_t>(1, (order.size() - 1) / 2);
  const bool is_odd = fault.pick >= kLongFaultPicks / 2;

  Outage outage{parse_fault_kind(fault.kind).value_or(FaultKind::kPause), part(0, 1)};
  if (fault.target == OutageTarget::kFollower) outage.nodes = part(1, 1);
  if (fault.target == OutageTarget::kAll) outage.nodes = nodes;
  if (fault.target == OutageTarget::kBridge) outage.nodes = part(0, minority);
  if (fault.target == OutageTarget::kMinority) {
    outage.nodes = part(is_odd && minority > 1 ? 0 : 1, minority);
  }
  if (outage.kind != FaultKind::kPartition || !cuts_links) return outage;
  // Of a bridge, the last node stays connected to both sides.
  if (fault.target == OutageTarget::kBridge && order.size() > 2) order.pop_back();
  const bool one_way = fault.target == OutageTarget::kOneWay;
  for (const std::string& inside : outage.nodes) {
    for (const std::string& outside : order) {
      if (std::ranges::count(outage.nodes, outside) > 0) continue;
      if (!one_way || !is_odd) outage.links.emplace_back(inside, outside);
      if (!one_way || is_odd) outage.links.emplace_back(outside, inside);
    }
  }
  return outage;
}

Attempt<void> LongFaultDriver::check(const LongFault& fault, const FailsOver* power) {
  const FailoverTraits traits = power == nullptr ? FailoverTraits{} : power->failover_traits();
  const bool needs_links =
      fault.target == OutageTarget::kOneWay || fault.target == OutageTarget::kBridge;
  if ((traits.kinds & faults_of({fault.kind})).empty() || (needs_links && !traits.cuts_links) ||
      (fault.target == OutageTarget::kAll && !traits.stops_all)) {
    return Refusal::because(
        fmt::format("the nodes of this backend do not support the plan's long fault: {}, {}",
                    fault.kind, kLongFaultTargets[static_cast<std::size_t>(fault.target)]));
  }
  return {};
}

LongFaultDriver::LongFaultDriver(const Plan& plan, FailsOver& power, std::vector<std::string> nodes,
                                 ThreadsScheduler& scheduler, Recorder& recorder,
                                 std::function<void()> on_over)
    : fault_(plan.long_fault.value_or(LongFault{})),
      events_(plan.events),
      power_(power),
      traits_(power.failover_traits()),
      nodes_(std::move(nodes)),
      scheduler_(scheduler),
      runtime_(scheduler.runtime_of(plan.clients, Time::zero())),
      recorder_(recorder),
      on_over_(std::move(on_over)) {
  fiber_ = scheduler_.spawn(plan.clients, "long fault", [this] { conduct(); });
}

void LongFaultDriver::conduct() {
  const std::optional<std::size_t> leader = find_leader();
  phase_ = Phase::kWaiting;
  while (phase_ == Phase::kWaiting && !stopped_) scheduler_.park("its trigger");
  if (phase_ == Phase::kStriking) strike(leader);
  phase_ = Phase::kOver;
  on_over_();
}

void LongFaultDriver::strike(std::optional<std::size_t> leader) {
  outage_ =
      outage_of(fault_, nodes_, leader.value_or(fault_.pick % nodes_.size()), traits_.cuts_links);
  outage_->runtime = &runtime_;
  const bool hits_leader = leader && std::ranges::count(outage_->nodes, nodes_[*leader]) > 0;
  const std::size_t window =
      recorder_.begin_fault(fault_.kind, outage_text(*outage_, fault_.target), 0);
  change_nodes(true);
  began_at_ = runtime_.now();
  phase_ = Phase::kInEffect;
  if (!problem_) sleep_through(std::chrono::milliseconds(fault_.length_ms));
  tally_ = {.faults = 1, .at_leader = hits_leader ? 1U : 0U, .longest = runtime_.now() - began_at_};
  const std::string losses = outage_->kind == FaultKind::kPowerLoss ? power_.last_losses() : "";
  recorder_.describe_fault(
      window,
      fmt::format("for {:.1f} s{}{}{}", std::chrono::duration<double>(tally_.longest).count(),
                  leader ? ", when " + nodes_[*leader] + " was the leader" : "",
                  losses.empty() ? "" : "; ", losses));
  change_nodes(false);
  recorder_.end_fault(window);
  phase_ = Phase::kRecovering;
  if (problem_) return;
  sleep_through(std::chrono::milliseconds(fault_.recovery_ms));
  const std::optional<std::size_t> next = leader ? find_leader() : std::nullopt;
  if (!next) return;
  tally_.leader_known = 1;
  tally_.leader_changes = next != leader ? 1 : 0;
}

// Right after a fault there may be no leader, so it is asked for until the nodes have caught up.
std::optional<std::size_t> LongFaultDriver::find_leader() {
  if (!traits_.names_leader) return std::nullopt;
  const Time until = runtime_.now() + traits_.catch_up;
  while (true) {
    const Result<std::string> name = [this] {
      const OperationScope away(scheduler_, {CallKind::kOther, "a request for the leader", "",
                                             runtime_.now() + kOutageWorkLimit});
      return power_.leader();
    }();
    scheduler_.note_progress();
    if (name.has_value()) {
      const auto found = std::ranges::find(nodes_, *name);
      if (found != nodes_.end()) return static_cast<std::size_t>(found - nodes_.begin());
      problem_ = fmt::format("the adapter names '{}' as leader, which is not one of its nodes: {}",
                             shown(scrub_secrets(*name), kLeaderShownMax), fmt::join(nodes_, ", "));
      return std::nullopt;
    }
    if (runtime_.now() >= until) return std::nullopt;
    runtime_.sleep_until(runtime_.now() + kLeaderPollInterval);
  }
}

void LongFaultDriver::change_nodes(bool begins) {
  const Outage outage = outage_.value_or(Outage{});
  const Result<void> done = [&] {
    const BackendCall call{CallKind::kOther, begins ? "a long fault" : "the end of a long fault",
                           "", runtime_.now() + kOutageWorkLimit};
    // The scheduler takes a call inside a call for work on servers, which is no stall of the run.
    const OperationScope outer(scheduler_, call);
    const HarnessScope here(scheduler_);
    const OperationScope away(scheduler_, call);
    return begins ? power_.begin_outage(outage) : power_.end_outage(outage);
  }();
  if (!begins) {
    outage_.reset();
    healed_at_ = scheduler_.now();
  }
  scheduler_.note_progress();
  if (done.has_value() || problem_) return;
  problem_ = fmt::format(fmt::runtime(begins ? "{1} of node '{0}' failed: {2}"
                                             : "node '{0}' did not recover from {1}: {2}"),
                         fmt::join(outage.nodes, ","), fault_.kind, done.error().text);
}

// A store may be unavailable for the whole fault, so that time is no stall of the run.
void LongFaultDriver::sleep_through(Time length) {
  for (const Time until = runtime_.now() + length; runtime_.now() < until;) {
    runtime_.sleep_until(std::min<Time>(until, runtime_.now() + kShortestCallLimit));
    scheduler_.note_progress();
  }
}

void LongFaultDriver::trigger() {
  if (phase_ != Phase::kWaiting || stopped_) return;
  phase_ = Phase::kStriking;
  paced_from_ = recorder_.events() + events_ / 8;
  scheduler_.wake(fiber_);
}

void LongFaultDriver::wait_for(Phase phase, Runtime& runtime) const {
  while (phase_ < phase) runtime.sleep_until(runtime.now() + kPhasePollInterval);
}

void LongFaultDriver::pace(Runtime& runtime) {
  wait_for(Phase::kWaiting, runtime);
  // A shrunk plan may have fewer events than the trigger was drawn for.
  if (recorder_.events() >= std::min<std::uint64_t>(fault_.after_events, events_ / 4)) trigger();
  if (phase_ == Phase::kWaiting || recorder_.events() < paced_from_) return;
  wait_for(Phase::kInEffect, runtime);
  if (stopped_ || problem_ || events_ <= paced_from_) return;
  const Time span = std::chrono::milliseconds(fault_.length_ms + fault_.recovery_ms);
  const auto step = span / static_cast<Time::rep>(events_ - paced_from_);
  const auto spent = static_cast<Time::rep>(std::min(recorder_.events(), events_) - paced_from_);
  runtime.sleep_until(began_at_ + step * spent);
}

void LongFaultDriver::await(std::uint32_t due_ms, Runtime& runtime) {
  wait_for(Phase::kWaiting, runtime);
  if (due_ms >= kDueAtTrigger) trigger();
  if (due_ms < kDueAtEffect || phase_ == Phase::kWaiting) return;
  wait_for(Phase::kInEffect, runtime);
  if (!problem_) runtime.sleep_until(began_at_ + std::chrono::milliseconds(due_ms - kDueAtEffect));
}

void LongFaultDriver::note_call(Position call) {
  if (phase_ == Phase::kStriking) call_times_[call] = kDueAtTrigger;
  if (phase_ <= Phase::kStriking || began_at_ == Time::zero()) return;
  const auto since = std::chrono::floor<std::chrono::milliseconds>(runtime_.now() - began_at_);
  call_times_[call] = static_cast<std::uint32_t>(
      std::min<Time::rep>(kDueAtEffect + since.count(), kLongFaultMaxMs));
}

void LongFaultDriver::note_times(Plan& plan) const {
  for (const auto& [at, due_ms] : call_times_) {
    auto call = std::ranges::lower_bound(plan.calls, at, {}, &PlannedCall::at);
    if (call == plan.calls.end() || call->at != at) call = plan.calls.insert(call, {.at = at});
    call->due_ms = due_ms;
  }
}

Time LongFaultDriver::call_limit() const {
  return std::max(kShortestCallLimit, traits_.failover / 4);
}

Time LongFaultDriver::shorten(Time deadline) const {
  if (!is_in_effect()) return deadline;
  return std::min(deadline, runtime_.now() + call_limit());
}

void LongFaultDriver::stop() {
  stopped_ = true;
  if (phase_ == Phase::kWaiting) scheduler_.wake(fiber_);
}

void LongFaultDriver::abort() {
  phase_ = Phase::kOver;
  if (!outage_) return;
  const Result<void> done = power_.end_outage(*std::exchange(outage_, std::nullopt));
  healed_at_ = scheduler_.now();
  if (done.has_error() && !problem_) problem_ = done.error().text;
}

}  // namespace causalcheck
