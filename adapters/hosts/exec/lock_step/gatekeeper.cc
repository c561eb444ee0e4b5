#include "adapters/hosts/exec/lock_step/gatekeeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "checker/history.h"
#include "harness/workload/plan/guide.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

// A search numbers fibers by the bits of a word. Further strands share a fiber.
constexpr std::size_t kStrandsMax = 32;
// The scheduler's client for the first strand that belongs to no client of the plan.
constexpr std::uint32_t kFirstStrandIndex = 16;
// By run: the chance that a client waits for the next timer after a call.
constexpr std::array<std::uint32_t, 4> kPausePermilles{10, 10, 100, 300};
constexpr std::uint32_t kAwaitsResumptionPermille = 200;
constexpr Time kLongestTimerPause = std::chrono::minutes(10);
constexpr Time kShortestMakingWay = std::chrono::microseconds(20);
// A pause at a hold outlasts leases and grace periods, unless that takes too many timers.
constexpr Time kShortestPauseAtHold = std::chrono::milliseconds(250);
constexpr Time kPauseAtHold = std::chrono::hours(1);
constexpr std::uint64_t kTimersOfAPause = 300;
// A call that polls without sleeping needs the clock to go on.
constexpr std::uint32_t kStepsWithoutTime = 100;

}  // namespace

// Yields and sleeps are the same for every client, so the runtime is one that no client has.
Gatekeeper::Gatekeeper(DeterministicScheduler& scheduler, Stepper& program, StorageFaults& faults,
                       const LockStepHello& hello, std::uint64_t seed)
    : scheduler_(scheduler),
      runtime_(scheduler.runtime_of(kPlanClientsMax + 1, Time::zero())),
      program_(program),
      faults_(faults),
      hello_(hello),
      offset_(program.now()),
      pause_permille_(kPausePermilles[split_mix(seed) % kPausePermilles.size()]) {}

Time Gatekeeper::before_request() {
  runtime_.yield_at_start();
  pass_time(now());
  if (hello_.isolated) {
    runtime_.touch(Touches::nothing());
  } else {
    cannot_reduce();
  }
  return last_foreground_step_ = now();
}

void Gatekeeper::await(std::uint64_t request, Time wait) {
  Lane& lane = calls_[request] = {scheduler_.current(), request, now() + wait, now()};
  wake_lanes();
  work(lane);
  calls_.erase(request);
  wake_lanes();  // its remaining gates are background work now
}

void Gatekeeper::between_calls() {
  // Calls take milliseconds, so all would be over before a paused client could do harm.
  const std::optional<Time> resumes = faults_.end_of_pause(now());
  if (resumes && scheduler_.choices_of(0).chance(kAwaitsResumptionPermille)) {
    return runtime_.sleep_until(*resumes - offset_ + hello_.step);
  }
  const Time timer = program_.timer();
  if (timer > now() + kLongestTimerPause || !scheduler_.choices_of(0).chance(pause_permille_)) {
    return;
  }
  runtime_.sleep_until(timer - offset_ + hello_.step);
}

void Gatekeeper::aim(const ScriptEntry* entry, bool overlaps_nothing) {
  const FiberId fiber = scheduler_.current();
  aimed_.erase(fiber);
  if (entry == nullptr) {
    const bool was_missed =
        hold_.state == Hold::State::kAhead || hold_.state == Hold::State::kAfterEffect;
    if (was_missed && hold_.fiber == fiber) end_hold();
    return;
  }
  aimed_.try_emplace(fiber, *entry, overlaps_nothing);
  if (!entry->hold) return;
  end_hold();
  hold_ = {.state = Hold::State::kAhead,
           .fiber = fiber,
           .steps_without_time = entry->hold->stops_clock ? kStepsWithoutTime : 0};
}

void Gatekeeper::await_hold() {
  while (hold_.state == Hold::State::kAhead || hold_.state == Hold::State::kAfterEffect) {
    hold_.waiting.push_back(scheduler_.current());
    scheduler_.park("the hold of another call");
  }
  if (hold_.state == Hold::State::kPaused) sit_out_pause();
}

void Gatekeeper::sleep_long(Time time) {
  const Time began = now();
  const std::uint64_t timers_before = timers_fired_;
  for (Time step = kShortestPauseAtHold;
       now() - began < time && timers_fired_ - timers_before < kTimersOfAPause;
       step = std::min(now() - began, began + time - now())) {
    sleep_for(step);
  }
}

void Gatekeeper::sit_out_pause() {
  const Time began = now();
  sleep_long(kPauseAtHold);
  if (hold_.state != Hold::State::kPaused) return;
  for (Gate& gate : program_.gates()) {
    if (gate.report.id != hold_.gate) continue;
    gate.fate->told = fmt::format("sent after a pause of {} s",
                                  std::chrono::ceil<std::chrono::seconds>(now() - began).count());
  }
  enter_hold(Hold::State::kHeld, now() + hello_.max_wait);
}

void Gatekeeper::end_hold() {
  hold_.steps_without_time = 0;
  if (hold_.state != Hold::State::kOver) enter_hold(Hold::State::kOver, now());
}

// The gate of the hold, and any other of a paused client, stays closed until `until`.
void Gatekeeper::enter_hold(Hold::State state, Time until) {
  hold_.state = state;
  for (Gate& gate : program_.gates()) {
    if (gate.report.id == hold_.gate || gate.held_until == Time::max()) gate.held_until = until;
  }
  for (const FiberId fiber : std::exchange(hold_.waiting, {})) scheduler_.wake(fiber);
  wake_lanes();
}

void Gatekeeper::catch_up() {
  pass_time(std::max(now(), program_.now()));
  wake_lanes();
}

Gatekeeper::Lane& Gatekeeper::lane_of(const Gate& gate) {
  const GateReport& report = gate.report;
  if (const auto call = calls_.find(report.request); call != calls_.end()) return call->second;
  cannot_reduce();
  const std::string name(report.strand.empty() ? incarnation_of(report.client).base
                                               : report.strand);
  if (const auto strand = strands_.find(name); strand != strands_.end()) return strand->second;
  if (strands_.size() == kStrandsMax) return strands_.begin()->second;
  const auto client = indices_.find(name);
  const std::uint32_t index = client != indices_.end()
                                  ? client->second
                                  : kFirstStrandIndex + static_cast<std::uint32_t>(strands_.size());
  Lane& lane = strands_[name] = {.ready_at = Time::max(), .is_parked = true};
  lane.fiber = scheduler_.spawn_background(index, name + " in the background", [this, &lane] {
    lane.is_parked = false;
    work(lane);
  });
  return lane;
}

std::vector<Gate*> Gatekeeper::ready_gates(const Lane& lane) {
  std::vector<Gate*> ready;
  for (Gate& gate : program_.gates()) {
    if (gate.held_until <= now() && &lane_of(gate) == &lane) ready.push_back(&gate);
  }
  return ready;
}

bool Gatekeeper::is_done(const Lane& lane) const {
  return lane.request != 0 && (program_.is_over(lane.request) || now() >= lane.limit);
}

Time Gatekeeper::next_work(const Lane& lane) {
  if (is_done(lane)) return now();
  Time next = lane.limit;
  for (const Gate& gate : program_.gates()) {
    if (&lane_of(gate) == &lane) next = std::min(next, gate.held_until);
  }
  return next;
}

void Gatekeeper::work(Lane& lane) {
  while (!is_done(lane)) {
    if (const Time next = next_work(lane); next > now()) {
      wait(lane, next);
    } else {
      take_turn(lane);
    }
  }
}

void Gatekeeper::wait(Lane& lane, Time until) {
  cannot_reduce();
  lane.is_parked = true;
  lane.since = lane.request == 0 ? until : lane.since;
  wake(lane.fiber, lane.ready_at = until);
  scheduler_.park(lane.request == 0 ? "background work" : "the program's response");
  lane.is_parked = false;
  wake(lane.fiber, Time::max());
}

// A strategy may hold a fiber back for ever. That would make its call miss the deadline, and a
// poller that is always ready would keep all clients from their calls.
bool Gatekeeper::should_make_way(const Lane& lane) const {
  if (lane.request == 0 && now() - last_foreground_step_ > hello_.max_wait) return true;
  const auto is_starved = [&](const auto& entry) {
    const Lane& other = entry.second;
    return &other != &lane && other.ready_at <= now() && now() - other.since > hello_.max_wait;
  };
  return std::ranges::any_of(calls_, is_starved) || std::ranges::any_of(strands_, is_starved);
}

void Gatekeeper::take_turn(Lane& lane) {
  lane.ready_at = now();
  if (lane.request == 0) lane.since = now();
  if (should_make_way(lane)) {
    lane.ready_at += std::max(hello_.step, kShortestMakingWay);
    runtime_.sleep_until(lane.ready_at - offset_);
  } else {
    runtime_.yield();
  }
  if (is_done(lane)) return;
  const std::vector<Gate*> ready = ready_gates(lane);
  if (ready.empty()) return;
  open(lane, *ready[runtime_.choose(static_cast<std::uint32_t>(ready.size()))]);
}

void Gatekeeper::decide_fate(Lane& lane, Gate& gate) {
  const auto aimed = lane.request == 0 ? aimed_.end() : aimed_.find(lane.fiber);
  const AimedCall::AtGate at =
      aimed == aimed_.end() ? AimedCall::AtGate{} : aimed->second.reach(gate.report, faults_);
  const bool holds = at.is_hold && hold_.state == Hold::State::kAhead && hold_.fiber == lane.fiber;
  const bool pauses = holds && at.fault && at.fault->kind == FaultKind::kPause;
  StorageFate& fate =
      gate.fate.emplace(pauses ? faults_.pause_at(gate.report)
                               : faults_.draw(gate.report, lane.request != 0, now(), at.fault));
  gate.held_until = now() + fate.first_hold;
  points_.points_seen |= at.points;
  if (lane.request != 0 && gate.report.kind == GateReport::Kind::kWrite)
    writes_max_ = std::max(writes_max_, ++lane.writes);
  if (aimed != aimed_.end() && aimed->second.hold()) {
    // A fault may end the call early, so the longest call so far stands in for its length.
    const bool may_end = at.fault && aimed->second.hold()->counts_writes;
    points_.gates =
        std::max({points_.gates, aimed->second.gates_of_hold(), may_end ? writes_max_ : 0});
    points_.commit = aimed->second.commit();
  }
  if (holds || (at.is_hold && at.fault)) points_.points_held |= at.point;
  if (!holds) return;
  hold_.gate = gate.report.id;
  if (pauses) {
    hold_.paused_client = gate.report.client;
    return enter_hold(Hold::State::kPaused, Time::max());
  }
  const bool is_after = aimed->second.hold()->is_after &&
                        gate.report.kind != GateReport::Kind::kPlain && !has_no_effect(fate.fault);
  fate.told +=
      fmt::format("{}held {} this", fate.told.empty() ? "" : "; ", is_after ? "after" : "before");
  if (!is_after) return enter_hold(Hold::State::kHeld, now() + hello_.max_wait);
  hold_.state = Hold::State::kAfterEffect;
  fate.second_hold = hello_.max_wait;
}

// The calls in the span of a held one follow each other, and it waits for them.
bool Gatekeeper::is_alone(const Lane& lane, std::uint64_t gate) {
  const auto aimed = lane.request == 0 ? aimed_.end() : aimed_.find(lane.fiber);
  if (aimed == aimed_.end()) return false;
  const bool is_held = hold_.state == Hold::State::kHeld;
  return (is_held || aimed->second.overlaps_nothing() || aimed->second.hold()) &&
         std::ranges::all_of(program_.gates(), [&](const Gate& one) {
           return one.report.id == gate || (is_held && one.report.id == hold_.gate);
         });
}

void Gatekeeper::open(Lane& lane, Gate& gate) {
  if (hold_.state == Hold::State::kPaused && gate.report.client == hold_.paused_client) {
    gate.held_until = Time::max();
    return;
  }
  if (!gate.fate) {
    decide_fate(lane, gate);
    if (gate.held_until > now()) return;
  }
  if (hello_.isolated && gate.report.key) {
    const bool reads = gate.report.kind == GateReport::Kind::kRead;
    runtime_.touch(reads ? Touches::reading(*gate.report.key) : Touches::writing(*gate.report.key));
  }
  const std::uint64_t id = gate.report.id;
  const bool is_in_gap = hold_.state == Hold::State::kHeld;
  const bool takes_time = hold_.steps_without_time == 0;
  if (is_in_gap && gate.report.kind == GateReport::Kind::kWrite) {
    hold_.steps_without_time = 0;
  } else if (!takes_time) {
    --hold_.steps_without_time;
  }
  pass_time(takes_time ? std::max(now(), gate.due) : now());  // `gate` may be gone
  // Nobody can tell when a response arrives if clients share nothing else, or nothing else goes on.
  program_.open(id, hello_.isolated || is_alone(lane, id), now());
  if (lane.request != 0) last_foreground_step_ = now();
  if (hold_.state == Hold::State::kAfterEffect && id == hold_.gate)
    enter_hold(Hold::State::kHeld, now() + hello_.max_wait);
  wake_lanes();
}

void Gatekeeper::pass_time(Time until) {
  while (program_.timer() <= until) {
    cannot_reduce();
    if (clock_) wake(*clock_, alarm_ = Time::max());
    scheduler_.advance_to(program_.timer() - offset_);
    program_.fire_timer();
    ++timers_fired_;
  }
  scheduler_.advance_to(until - offset_);
}

// Fires the timers that come due while no gate opens.
void Gatekeeper::keep_time() {
  while (true) {
    alarm_ = Time::max();
    pass_time(now());
    wake_lanes();
    scheduler_.park("a timer of the program");
  }
}

void Gatekeeper::wake_lanes() {
  for (const Gate& gate : program_.gates()) static_cast<void>(lane_of(gate));
  const auto wake_lane = [this](Lane& lane) {
    if (!lane.is_parked || lane.ready_at <= now()) return;
    const Time next = std::max(next_work(lane), now());
    if (next == lane.ready_at) return;
    if (lane.request == 0) lane.since = next;
    wake(lane.fiber, lane.ready_at = next);
  };
  for (auto& [request, lane] : calls_) wake_lane(lane);
  for (auto& [name, lane] : strands_) wake_lane(lane);
  if (program_.timer() == alarm_) return;
  if (!clock_) {
    clock_ = scheduler_.spawn_background(kFirstStrandIndex - 1, "timers", [this] { keep_time(); });
  }
  wake(*clock_, alarm_ = program_.timer());
}

void Gatekeeper::wake(FiberId fiber, Time time) {
  scheduler_.wake_at(fiber, time == Time::max() ? time : time - offset_);
}

void Gatekeeper::cannot_reduce() {
  if (Guide* const guide = scheduler_.choices_of(0).guide()) guide->cannot_reduce();
}

}  // namespace causalcheck
