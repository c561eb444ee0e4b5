#include "harness/faults/long_fault_driver.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "harness/formats/json/json_text.h"
#include "harness/store/owns_cluster.h"
#include "harness/support/scope_end.h"
#include "harness/support/secrets.h"
#include "harness/workload/plan/long_fault.h"

namespace causalcheck {
namespace {

using OutageTarget = LongFault::Target;

constexpr std::uint32_t kBulkFailuresMax = 12;
// After an aimed I/O error. Later bulk writes would replace one that it has lost.
constexpr std::uint32_t kWritesAfterAnError = 4;
constexpr std::uint32_t kCallsAfterAnError = 8;
constexpr Time kLagOfReplicas = std::chrono::milliseconds(20);
constexpr Time kOutageWorkLimit = std::chrono::minutes(3);
constexpr Time kPhasePollInterval = std::chrono::milliseconds(2);
constexpr int kPollsOfAFailover = 128;
constexpr Time kLeaderPollInterval = std::chrono::milliseconds(50);
constexpr Time kShortestCallLimit = std::chrono::milliseconds(200);
constexpr std::size_t kLeaderShownMax = 200;
// Of a failover time: how long a new leader works before its fault ends, and how long clients go on
// once a leader is known again.
constexpr int kSettlingShare = 4;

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
  Outage outage{.kind = parse_fault_kind(fault.kind).value_or(FaultKind::kPause),
                .nodes = nodes,
                .is_graceful = fault.is_graceful};
  if (nodes.size() == 1 || fault.target == OutageTarget::kAll) return outage;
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

  outage.nodes = part(fault.target == OutageTarget::kFollower ? 1 : 0, 1);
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
  if (fault.aim && !traits.kinds.contains(FaultKind::kPowerLoss)) {
    return Refusal::because(
        "the plan aims a fault at a file call, but the files of these nodes cannot be watched");
  }
  return {};
}

LongFaultDriver::LongFaultDriver(const Plan& plan, FailsOver& power, std::vector<std::string> nodes,
                                 Scheduler& scheduler, Recorder& recorder,
                                 const std::atomic<bool>* interrupt, std::function<void()> on_over)
    : faults_(long_faults_of(plan)),
      in_sequence_(faults_.front().in_sequence),
      is_at_sites_(has_site(faults_.front())),
      is_replay_(!plan.script.empty()),
      events_(plan.events),
      power_(power),
      traits_(power.failover_traits()),
      nodes_(std::move(nodes)),
      scheduler_(scheduler),
      runtime_(scheduler.runtime_of(plan.clients, Time::zero())),
      recorder_(recorder),
      interrupt_(interrupt),
      on_over_(std::move(on_over)) {
  const FaultSet kinds = in_sequence_ ? kinds_of_long_faults(plan) - kFaultsOfEveryRun : FaultSet();
  for (std::uint32_t i = 0; i < kinds.size(); ++i) {
    for (const OutageTarget target :
         long_fault_targets(kinds.nth(i), traits_.cuts_links, traits_.stops_all, nodes_.size())) {
      tally_.targets[long_fault_name(to_string(kinds.nth(i)), target)];
    }
  }
  fiber_ = scheduler_.spawn(plan.clients, "long fault", [this] { conduct(); });
}

void LongFaultDriver::conduct() {
  Leader leader = find_leader();
  while (triggered_ < faults_.size() && !has_given_up()) {
    phase_ = Phase::kWaiting;
    if (triggered_ > 0 && !is_replay_) trigger();
    while (phase_ == Phase::kWaiting && !stopped_) scheduler_.park("its trigger");
    trigger();
    if (phase_ != Phase::kArming && phase_ != Phase::kStriking) break;
    leader = strike(leader);
  }
  phase_ = Phase::kOver;
  on_over_();
}

// Carries out the fault that was triggered, and the one that overlaps it. Returns the next leader.
LongFaultDriver::Leader LongFaultDriver::strike(Leader leader) {
  begin_fault(leader);
  const Leader meanwhile = sit_out_fault(leader);
  await_calls();
  if (triggered_ < faults_.size() && faults_[triggered_].overlaps && !has_given_up()) {
    ++triggered_;
    ++tally_.overlapping;
    phase_ = Phase::kStriking;
    begin_fault(meanwhile);
    static_cast<void>(sit_out_fault(meanwhile));
  }
  while (!open_.empty()) end_fault();
  phase_ = Phase::kRecovering;
  if (is_at_sites_) waits_for_service_ = kBulkFailuresMax;
  if (problem_) return std::nullopt;
  const Time recovery = std::chrono::milliseconds(faults_[triggered_ - 1].recovery_ms);
  const bool is_hit_again =
      triggered_ < faults_.size() && faults_[triggered_].target == OutageTarget::kSame;
  // The last fault gets its whole recovery, in which a node may still exit.
  const bool goes_by_leader =
      in_sequence_ && leader && !is_hit_again && triggered_ < faults_.size();
  if (!goes_by_leader) sleep_through(recovery);
  if (is_hit_again) return meanwhile;
  const Leader next = leader || in_sequence_ ? find_leader() : std::nullopt;
  if (goes_by_leader) sleep_through(recovery / kSettlingShare);
  if (leader && next) ++tally_.leader_known;
  if (leader && next && next != leader) ++tally_.leader_changes;
  return next;
}

void LongFaultDriver::begin_fault(Leader leader) {
  const LongFault& fault = faults_[triggered_ - 1];
  Outage outage =
      outage_of(fault, nodes_, leader.value_or(fault.pick % nodes_.size()), traits_.cuts_links);
  if (fault.target == OutageTarget::kSame && !last_nodes_.empty()) outage.nodes = last_nodes_;
  outage.runtime = &runtime_;
  last_nodes_ = outage.nodes;
  if (fault.aim && has_site(fault)) {
    outage.aim = &*fault.aim;
    outage.is_first_try = fault.pick == 0;
  }
  const std::string_view aimed_phase = outage.aim == nullptr ? kServingPhase : outage.aim->phase;
  const bool is_error = outage.kind == FaultKind::kIoError;
  // The window of a kill opens only when it comes, since it excuses errors and losses.
  if (fault.aim && !is_error && aimed_phase != kRecoveryPhase && aimed_phase != kShutdownPhase) {
    power_.aim_outage(outage, *fault.aim);
    await_aim();
  }
  const bool has_aimed = std::exchange(phase_, Phase::kStriking) == Phase::kAiming;
  if (has_aimed && outage.nodes.size() > 1 && power_.has_reached_aim())
    sleep_through(kLagOfReplicas);
  ++tally_.faults;
  if (leader && std::ranges::count(outage.nodes, nodes_[*leader]) > 0) ++tally_.at_leader;
  if (in_sequence_) ++tally_.targets[long_fault_name(fault.kind, fault.target)];
  const std::size_t window =
      recorder_.begin_fault(fault.kind, outage_text(outage, fault.target), 0);
  timeline_.faults.push_back({scheduler_.now(), scheduler_.now(),
                              fault.kind + " of " + outage_text(outage, fault.target)});
  open_.push_back({outage, window, triggered_ - 1, leader});
  change_nodes(outage, true);
  if (fault.aim && is_error && aimed_phase != kShutdownPhase) await_calls_after_error();
  began_at_.push_back(runtime_.now());
  phase_ = Phase::kInEffect;
}

bool LongFaultDriver::are_aimed_calls_due() const {
  const std::pair trigger(static_cast<std::uint32_t>(triggered_ - 1), kDueAtTrigger);
  return std::pair(due_fault_, due_ms_) <= trigger && !stopped_ && !has_given_up();
}

void LongFaultDriver::await_aim() {
  constexpr Time kAimMax = std::chrono::seconds(10);
  phase_ = Phase::kAiming;
  const Time until = runtime_.now() + kAimMax;
  while (!power_.has_reached_aim() && are_aimed_calls_due() && runtime_.now() < until)
    sleep_through(kPhasePollInterval);
}

// A node that overlooks the error shows that only if it gets more calls.
void LongFaultDriver::await_calls_after_error() {
  await_aim();
  const Time until = runtime_.now() + call_limit();
  while (calls_after_aim_ < kCallsAfterAnError && are_aimed_calls_due() && runtime_.now() < until)
    sleep_through(kPhasePollInterval);
}

// Returns the leader that was elected meanwhile, or else `leader`.
LongFaultDriver::Leader LongFaultDriver::sit_out_fault(Leader leader) {
  if (problem_) return leader;
  const Time until = runtime_.now() + std::chrono::milliseconds(faults_[triggered_ - 1].length_ms);
  const auto is_struck = [this](std::size_t node) {
    return std::ranges::count(last_nodes_, nodes_[node]) > 0;
  };
  const bool awaits_election =
      in_sequence_ && leader && is_struck(*leader) && last_nodes_.size() < nodes_.size();
  while (awaits_election && !has_given_up() && runtime_.now() + kLeaderPollInterval < until) {
    sleep_through(kLeaderPollInterval);
    const Result<Leader> now = ask_for_leader(call_limit());
    if (now.has_error()) break;
    const Leader elected = *now;
    if (!elected || is_struck(*elected)) continue;
    sleep_through(std::min(traits_.failover / kSettlingShare, until - runtime_.now()));
    return elected;
  }
  sleep_through(until - runtime_.now());
  return leader;
}

// In a script, a call that waits for the struck node holds up all later ones. Some of those have to
// meet the other nodes before the fault ends.
void LongFaultDriver::await_calls() {
  constexpr std::uint64_t kAnswersWanted = 20;
  if (!in_sequence_ || !is_replay_ || is_at_sites_ || last_nodes_.size() == nodes_.size()) return;
  const std::uint64_t enough = answers_ + kAnswersWanted;
  const Time until = runtime_.now() + std::min(3 * call_limit(), traits_.failover * 3 / 2);
  while (!stopped_ && !has_given_up() && due_fault_ < triggered_ &&
         (is_in_bulk_ || (answers_ < enough && runtime_.now() < until))) {
    sleep_through(kLeaderPollInterval / 5);
  }
}

void LongFaultDriver::end_fault() {
  const OpenOutage open = open_.back();
  const Time length = runtime_.now() - began_at_[open.fault];
  tally_.longest = std::max(tally_.longest, length);
  change_nodes(open.outage, false);
  open_.pop_back();
  healed_at_ = timeline_.faults[open.fault].end = scheduler_.now();
  const FaultKind kind = open.outage.kind;
  if (kind == FaultKind::kIoError && !power_.has_failed_file_calls()) ++idle_io_errors_;
  constexpr FaultSet kDescribed =
      kFaultsOfVirtualTime |
      FaultSet{FaultKind::kPowerLoss, FaultKind::kIoError, FaultKind::kShutdown};
  const bool is_described = kDescribed.contains(kind) || faults_[open.fault].aim;
  const std::string losses = is_described ? power_.last_losses() : "";
  timeline_.faults[open.fault].losses = losses;
  recorder_.describe_fault(
      open.window, fmt::format("for {:.1f} s{}{}{}", std::chrono::duration<double>(length).count(),
                               open.leader && nodes_.size() > 1
                                   ? ", when " + nodes_[*open.leader] + " was the leader"
                                   : "",
                               losses.empty() ? "" : "; ", losses));
  recorder_.end_fault(open.window);
}

// Right after a fault there may be no leader, so it is asked for until the nodes have caught up.
LongFaultDriver::Leader LongFaultDriver::find_leader() {
  if (!traits_.names_leader) return std::nullopt;
  const Time until = runtime_.now() + traits_.catch_up;
  while (true) {
    const Result<Leader> leader = ask_for_leader(std::nullopt);
    if (leader.has_value() && *leader) return *leader;
    if (has_given_up() || runtime_.now() >= until) return std::nullopt;
    runtime_.sleep_until(runtime_.now() + kLeaderPollInterval);
  }
}

// Errors: the answer took longer than `wait`.
Result<LongFaultDriver::Leader> LongFaultDriver::ask_for_leader(std::optional<Time> wait) {
  const Result<std::string> name = [&] {
    const OperationScope away(scheduler_, {CallKind::kOther, "a request for the leader", "",
                                           runtime_.now() + kOutageWorkLimit});
    return wait ? power_.leader_within(*wait) : power_.leader();
  }();
  note_progress();
  if (name.has_error() && name.error().code == ErrorCode::kDeadline) return name.error();
  if (name.has_error()) return Leader();
  const auto found = std::ranges::find(nodes_, *name);
  if (found != nodes_.end()) return Leader(static_cast<std::size_t>(found - nodes_.begin()));
  problem_ = fmt::format("the adapter names '{}' as leader, which is not one of its nodes: {}",
                         shown(scrub_secrets(*name), kLeaderShownMax), fmt::join(nodes_, ", "));
  return Leader();
}

void LongFaultDriver::change_nodes(const Outage& outage, bool begins) {
  const Result<void> done = [&] {
    const BackendCall call{CallKind::kOther, begins ? "a long fault" : "the end of a long fault",
                           "", runtime_.now() + kOutageWorkLimit};
    // The scheduler takes a call inside a call for work on servers, which is no stall of the run.
    const OperationScope outer(scheduler_, call);
    const HarnessScope here(scheduler_);
    const OperationScope away(scheduler_, call);
    return begins ? power_.begin_outage(outage) : power_.end_outage(outage);
  }();
  note_progress();
  if (done.has_value() || problem_ || has_lost_node_) return;
  problem_ = fmt::format(fmt::runtime(begins ? "{1} of node '{0}' failed: {2}"
                                             : "node '{0}' did not recover from {1}: {2}"),
                         fmt::join(outage.nodes, ","), to_string(outage.kind), done.error().text);
}

// A store may be unavailable for the whole fault, so that time is no stall of the run.
void LongFaultDriver::sleep_through(Time length) {
  for (const Time until = runtime_.now() + length; runtime_.now() < until && !has_given_up();) {
    runtime_.sleep_until(std::min<Time>(until, runtime_.now() + kShortestCallLimit));
    note_progress();
  }
}

void LongFaultDriver::note_progress() {
  if (threads_ != nullptr) threads_->note_progress();
  const auto* const cluster = dynamic_cast<const OwnsCluster*>(&power_);
  has_lost_node_ = has_lost_node_ || (cluster != nullptr && cluster->has_lost_node());
}

// The events that are left are shared among the faults that are left, by their lengths.
void LongFaultDriver::trigger() {
  if (phase_ != Phase::kWaiting || (stopped_ && !(is_replay_ && in_sequence_))) return;
  phase_ = faults_[triggered_].aim ? Phase::kArming : Phase::kStriking;
  paced_by_ = triggered_++;
  if (is_at_sites_) {
    bulk_until_.reset();
    bulk_failures_ = calls_after_aim_ = 0;
  }
  std::uint64_t own_ms = 0;
  std::uint64_t all_ms = 0;
  for (std::size_t i = paced_by_; i < faults_.size(); ++i) {
    const std::uint64_t ms = faults_[i].length_ms + faults_[i].recovery_ms;
    all_ms += ms;
    if (i == paced_by_ || (i == triggered_ && faults_[i].overlaps)) own_ms += ms;
  }
  const std::uint64_t spent = std::min(recorder_.events(), events_);
  const std::uint64_t share = (events_ - spent) * own_ms / std::max<std::uint64_t>(all_ms, 1);
  paced_from_ = spent + (in_sequence_ ? std::min<std::uint64_t>(share / 8, 32) : events_ / 8);
  paced_until_ = own_ms == all_ms ? events_ : spent + share;
  paced_span_ = std::chrono::milliseconds(own_ms);
  scheduler_.wake(fiber_);
}

template <class Done>
void LongFaultDriver::wait_until(Runtime& runtime, const Done& done) {
  // In a simulation each poll is a choice of the plan, so a long failover must not mean more polls.
  const Time interval = threads_ != nullptr
                            ? kPhasePollInterval
                            : std::max(kPhasePollInterval, traits_.failover / kPollsOfAFailover);
  while (!is_over() && !done()) runtime.sleep_until(runtime.now() + interval);
}

bool LongFaultDriver::pace(Runtime& runtime) {
  wait_until(runtime, [this] { return phase_ != Phase::kLooking; });
  // A shrunk plan may have fewer events than the trigger was drawn for.
  const auto first_at = std::min<std::uint64_t>(faults_.front().after_events, events_ / 4);
  if (triggered_ == 0 && recorder_.events() >= first_at) trigger();
  const auto is_due = [&] {
    const std::uint64_t events = recorder_.events();
    if (triggered_ == 0 || events < paced_from_) return true;
    if (began_at_.size() <= paced_by_) return false;
    if (stopped_ || problem_) return true;
    if (events >= paced_until_) return paced_until_ == events_;
    const Time step = paced_span_ / static_cast<Time::rep>(paced_until_ - paced_from_);
    return runtime.now() >=
           began_at_[paced_by_] + step * static_cast<Time::rep>(events - paced_from_);
  };
  wait_until(runtime, is_due);
  return !(in_sequence_ && is_over());
}

bool LongFaultDriver::is_bulk_over(std::uint32_t due_fault) const {
  if (is_at_sites_ && due_fault >= triggered_) return false;
  if (is_at_sites_ && (due_fault < began_at_.size() || calls_after_aim_ >= kWritesAfterAnError))
    return true;
  return bulk_failures_ >= kBulkFailuresMax || scheduler_.now() > bulk_until_.value_or(Time::max());
}

bool LongFaultDriver::is_bulk_late() const {
  return !is_at_sites_ && bulk_failures_ < kBulkFailuresMax && bulk_until_.has_value();
}

void LongFaultDriver::after_call(bool is_bulk, bool is_ok, Runtime& runtime) {
  if (is_at_sites_ && phase_ == Phase::kAiming && power_.has_reached_aim()) ++calls_after_aim_;
  if (is_ok) {
    waits_for_service_ = 0;
    return;
  }
  if (is_bulk) ++bulk_failures_;
  if (is_at_sites_ ? waits_for_service_ == 0 : !is_bulk) return;
  if (is_at_sites_) --waits_for_service_;
  runtime.sleep_until(runtime.now() + traits_.failover / kSettlingShare);
}

void LongFaultDriver::enter_phase_of(const Invocation& call) {
  if (!is_at_sites_) return;
  power_.enter_phase(call.verb == ApiVerb::kMaintain ? call.method() : std::string(kServingPhase));
}

void LongFaultDriver::await(std::uint32_t due_fault, std::uint32_t due_ms, bool is_bulk,
                            Runtime& runtime) {
  due_fault_ = due_fault;
  due_ms_ = due_ms;
  is_in_bulk_ = is_bulk && due_ms >= kDueAtEffect;
  const AtScopeEnd limit_bulk([&] {
    // While all nodes are there, the writes of many runs add up.
    const Time length = std::chrono::seconds(is_in_bulk_ ? 20 : 3);
    if (is_bulk && !bulk_until_) bulk_until_ = scheduler_.now() + length;
  });
  wait_until(runtime, [this] { return phase_ != Phase::kLooking; });
  if (due_ms < kDueAtTrigger) return;
  wait_until(runtime, [&] {
    if (triggered_ <= due_fault) trigger();
    const bool are_nodes_away = phase_ >= Phase::kStriking && is_at_sites_;
    return phase_ != Phase::kArming && !are_nodes_away &&
           (due_ms < kDueAtEffect ? triggered_ : began_at_.size()) > due_fault;
  });
  if (due_ms < kDueAtEffect || has_given_up() || began_at_.size() <= due_fault) return;
  runtime.sleep_until(began_at_[due_fault] + std::chrono::milliseconds(due_ms - kDueAtEffect));
}

void LongFaultDriver::note_return(ClientId client, Time start, bool has_failed) {
  const std::vector<ApiCall>& calls = recorder_.history().api_calls;
  const auto own = std::ranges::find(calls.rbegin(), calls.rend(), client, &ApiCall::client);
  timeline_.calls.push_back(
      {start, scheduler_.now(), has_failed, own == calls.rend() ? 0 : own->start});
  if (threads_ != nullptr) timeline_.steady_origin = threads_->steady_origin();
  if (!has_failed) ++answers_;
}

void LongFaultDriver::note_call(Position call) {
  if (triggered_ == 0) return;
  const auto fault = static_cast<std::uint32_t>(triggered_ - 1);
  if (began_at_.size() < triggered_) {
    call_times_[call] = {fault, kDueAtTrigger};
    return;
  }
  const auto since =
      std::chrono::floor<std::chrono::milliseconds>(runtime_.now() - began_at_.back());
  call_times_[call] = {fault, static_cast<std::uint32_t>(std::min<Time::rep>(
                                  kDueAtEffect + since.count(), kLongFaultMaxMs))};
}

void LongFaultDriver::note_times(Plan& plan) const {
  for (const auto& [at, due] : call_times_) {
    auto call = std::ranges::lower_bound(plan.calls, at, {}, &PlannedCall::at);
    if (call == plan.calls.end() || call->at != at) call = plan.calls.insert(call, {.at = at});
    std::tie(call->due_fault, call->due_ms) = due;
  }
  if (!in_sequence_) return;
  set_long_faults({faults_.begin(), faults_.begin() + static_cast<std::ptrdiff_t>(triggered_)},
                  plan);
}

Time LongFaultDriver::call_limit() const {
  return std::max(kShortestCallLimit, traits_.failover / 4);
}

Time LongFaultDriver::shorten(Time deadline) const {
  if (!is_in_effect() || phase_ == Phase::kAiming) return deadline;
  return std::min(deadline, runtime_.now() + call_limit());
}

void LongFaultDriver::stop() {
  stopped_ = true;
  if (phase_ == Phase::kWaiting) scheduler_.wake(fiber_);
}

void LongFaultDriver::abort() {
  phase_ = Phase::kOver;
  for (; !open_.empty(); open_.pop_back()) {
    const Result<void> done = power_.end_outage(open_.back().outage);
    healed_at_ = scheduler_.now();
    if (done.has_error() && !problem_) problem_ = done.error().text;
  }
}

}  // namespace causalcheck
