#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/hosts/exec/lock_step/aimed_calls.h"
#include "adapters/hosts/exec/lock_step/stepper.h"
#include "harness/run/schedule/scheduler.h"

namespace causalcheck {

/// Lets the deterministic scheduler decide which gate of a program opens next, for one run.
///
/// Each gate belongs to a fiber, which yields before it opens the gate. That is the fiber of the
/// request that it works for, as long as the request is open. Any other gate belongs to a
/// background fiber, of which there is one for each strand. Timers are no choice: they fire when
/// the clock passes them, and the clock moves as gates open.
///
/// A ScriptHold keeps one gate closed while other calls run. Without the fault `pause` it lasts no
/// longer than a schedule may hold a call back anyway, so it cannot outlast a timeout or a lease.
class Gatekeeper {
 public:
  /// The scheduler has just begun, and the program was reset.
  Gatekeeper(DeterministicScheduler& scheduler, Stepper& program, StorageFaults& faults,
             const LockStepHello& hello, std::uint64_t seed);
  Gatekeeper(const Gatekeeper&) = delete;
  Gatekeeper& operator=(const Gatekeeper&) = delete;

  /// The background work of `client` is scheduled as that of the scheduler's client `index`.
  void know(const std::string& client, std::uint32_t index) { indices_.emplace(client, index); }

  /// In a client's fiber, before it sends a request. Returns the program's time.
  [[nodiscard]] Time before_request();
  /// After it has sent `request`: returns once that is over, or when `wait` has passed.
  void await(std::uint64_t request, Time wait);
  /// Sometimes sleeps until the program's next timer has fired, or a paused client has gone on.
  void between_calls();
  // As Simulated has them.
  void aim(const ScriptEntry* entry, bool overlaps_nothing);
  void await_hold();
  void end_hold();
  [[nodiscard]] const SimulatedWork& points() const { return points_; }

  [[nodiscard]] FiberId fiber() const { return scheduler_.current(); }
  void sleep_for(Time time) { runtime_.sleep_until(scheduler_.now() + time); }
  /// Ends early if `time` would take hundreds of the program's timers. None of them is skipped.
  void sleep_long(Time time);
  /// After steps that somebody else has made.
  void catch_up();

 private:
  /// A fiber that opens gates.
  struct Lane {
    FiberId fiber = 0;
    std::uint64_t request = 0;  // 0: it works in the background
    Time limit = Time::max();   // of the request
    Time since{};               // from when its wait for a turn counts
    Time ready_at{};            // Time::max() while it has nothing to do
    bool is_parked = false;
    std::uint32_t writes = 0;  // the gates of that kind that it has reached
  };

  /// The ScriptHold of the latest call that has one.
  struct Hold {
    enum class State : std::uint8_t { kOver, kAhead, kAfterEffect, kPaused, kHeld };
    State state = State::kOver;
    FiberId fiber = 0;  // of the call
    std::uint64_t gate = 0;
    std::string paused_client{};
    std::uint32_t steps_without_time = 0;  // that are left
    std::vector<FiberId> waiting{};
  };

  [[nodiscard]] Time now() const { return scheduler_.now() + offset_; }
  [[nodiscard]] Lane& lane_of(const Gate& gate);
  [[nodiscard]] std::vector<Gate*> ready_gates(const Lane& lane);
  [[nodiscard]] Time next_work(const Lane& lane);
  [[nodiscard]] bool is_done(const Lane& lane) const;
  [[nodiscard]] bool should_make_way(const Lane& lane) const;
  void work(Lane& lane);
  void take_turn(Lane& lane);
  void open(Lane& lane, Gate& gate);
  [[nodiscard]] bool is_alone(const Lane& lane, std::uint64_t gate);
  void decide_fate(Lane& lane, Gate& gate);
  void enter_hold(Hold::State state, Time until);
  void sit_out_pause();
  void wait(Lane& lane, Time until);
  void pass_time(Time until);
  void keep_time();
  void wake_lanes();
  void wake(FiberId fiber, Time time);
  void cannot_reduce();

  DeterministicScheduler& scheduler_;
  Runtime& runtime_;
  Stepper& program_;
  StorageFaults& faults_;
  const LockStepHello hello_;
  const Time offset_;  // of the program's clock, on which its reset took time
  const std::uint32_t pause_permille_;
  std::map<std::string, std::uint32_t> indices_{};
  std::map<std::uint64_t, Lane> calls_{};  // by request
  std::map<std::string, Lane> strands_{};
  std::optional<FiberId> clock_{};
  Time alarm_ = Time::max();  // of the clock's fiber
  Time last_foreground_step_{};
  std::map<FiberId, AimedCall> aimed_{};
  Hold hold_{};
  SimulatedWork points_{};
  std::uint32_t writes_max_ = 0;  // of a call
  std::uint64_t timers_fired_ = 0;
};

}  // namespace causalcheck
