#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/faults/fails_over.h"
#include "harness/faults/fault_tally.h"
#include "harness/plan/plan.h"
#include "harness/record/recorder.h"
#include "harness/refusal.h"
#include "harness/schedule/threads_scheduler.h"

namespace causalcheck {

/// The nodes and links that `fault` affects when `nodes[leader]` leads. There are two nodes or
/// more.
[[nodiscard]] Outage outage_of(const LongFault& fault, const std::vector<std::string>& nodes,
                               std::size_t leader, bool cuts_links);

/// Carries out the long fault of one run on threads, and paces the clients around it.
///
/// A fiber of its own finds the leader and then waits to be triggered: by the count of events, or
/// in a replay by the first call that was recorded after the trigger. A few more events pass at
/// full speed, so that the fault meets writes in flight. The remaining events are spread over the
/// fault and the recovery after it. Once triggered, both last their full time.
///
/// Like FaultInjector, it is used by fibers that hold the scheduler's lock.
class LongFaultDriver {
 public:
  /// Errors: why `power`, which may be null, cannot undergo `fault`.
  [[nodiscard]] static Attempt<void> check(const LongFault& fault, const FailsOver* power);

  /// `plan` has a long fault that passed `check`. `on_over` is called in a fiber when it is over.
  LongFaultDriver(const Plan& plan, FailsOver& power, std::vector<std::string> nodes,
                  ThreadsScheduler& scheduler, Recorder& recorder, std::function<void()> on_over);

  /// Waits until a client of the cascade may make its next call.
  void pace(Runtime& runtime);
  /// Waits until a replayed call with this PlannedCall::due_ms may be made.
  void await(std::uint32_t due_ms, Runtime& runtime);
  /// Notes when the call that starts at `call` was made.
  void note_call(Position call);
  /// A call gives up early during the fault, so that its client can go on at another node.
  [[nodiscard]] Time shorten(Time deadline) const;
  /// The longest that `shorten` lets a call take.
  [[nodiscard]] Time call_limit() const;
  /// The events are spent. A fault that has not been triggered will not be.
  void stop();
  /// Ends the outage of a run that was given up. Not from a fiber.
  void abort();

  [[nodiscard]] bool is_over() const { return phase_ == Phase::kOver; }
  /// Whether nodes are being kept down or cut off, or are being brought back.
  [[nodiscard]] bool is_in_effect() const {
    return phase_ == Phase::kStriking || phase_ == Phase::kInEffect;
  }
  /// When the outage ended, by the scheduler's clock. None if there was none, or it goes on.
  [[nodiscard]] std::optional<Time> healed_at() const { return healed_at_; }
  [[nodiscard]] Time catch_up() const { return traits_.catch_up; }
  [[nodiscard]] const std::optional<std::string>& problem() const { return problem_; }
  [[nodiscard]] const LongFaultTally& tally() const { return tally_; }
  /// Gives the calls of `plan` the times at which they were made.
  void note_times(Plan& plan) const;

 private:
  enum class Phase : std::uint8_t { kLooking, kWaiting, kStriking, kInEffect, kRecovering, kOver };

  void conduct();
  void strike(std::optional<std::size_t> leader);
  [[nodiscard]] std::optional<std::size_t> find_leader();
  void change_nodes(bool begins);
  void sleep_through(Time length);
  void trigger();
  void wait_for(Phase phase, Runtime& runtime) const;

  const LongFault fault_;
  const std::uint64_t events_;
  FailsOver& power_;
  const FailoverTraits traits_;
  const std::vector<std::string> nodes_;
  ThreadsScheduler& scheduler_;
  Runtime& runtime_;
  Recorder& recorder_;
  const std::function<void()> on_over_;
  FiberId fiber_ = 0;

  Phase phase_ = Phase::kLooking;
  bool stopped_ = false;
  std::uint64_t paced_from_ = 0;  // the count of events
  Time began_at_{};
  std::optional<Time> healed_at_{};
  std::optional<Outage> outage_{};  // while it has to be ended
  std::map<Position, std::uint32_t> call_times_{};
  LongFaultTally tally_{};
  std::optional<std::string> problem_{};
};

}  // namespace causalcheck
