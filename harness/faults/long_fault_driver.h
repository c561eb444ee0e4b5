#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/faults/fails_over.h"
#include "harness/faults/fault_tally.h"
#include "harness/faults/fault_timeline.h"
#include "harness/run/record/recorder.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The nodes and links that `fault` affects when `nodes[leader]` leads.
/// Target::kSame counts as the leader.
[[nodiscard]] Outage outage_of(const LongFault& fault, const std::vector<std::string>& nodes,
                               std::size_t leader, bool cuts_links);

/// Carries out the long faults of one run, and paces the clients around them. Its times are real on
/// threads, and virtual in a simulation.
///
/// A fiber of its own finds the leader and then waits to be triggered: by the count of events, or
/// in a replay by the first call that was recorded after the trigger. A few more events pass at
/// full speed, so that the fault meets writes in flight. The rest of its share of the events is
/// spread over the fault and the recovery after it. Then the next fault follows. A kill with an aim
/// waits for its file call, during the calls at full speed.
///
/// Faults that are aimed at sites have no length. Clients wait while the nodes are down, and go on
/// at full speed as soon as those serve again.
///
/// Like FaultInjector, it is used by fibers that hold the scheduler's lock.
class LongFaultDriver {
 public:
  /// Errors: why `power`, which may be null, cannot undergo `fault`.
  [[nodiscard]] static Attempt<void> check(const LongFault& fault, const FailsOver* power);

  /// `plan` has long faults that passed `check`. `on_over` is called in a fiber after the last.
  LongFaultDriver(const Plan& plan, FailsOver& power, std::vector<std::string> nodes,
                  Scheduler& scheduler, Recorder& recorder, const std::atomic<bool>* interrupt,
                  std::function<void()> on_over);

  /// Waits until a client of the cascade may make its next call. False once a sequence of faults is
  /// over, which ends the run.
  [[nodiscard]] bool pace(Runtime& runtime);
  /// Waits until a replayed call with these members of ScriptEntry may be made.
  void await(std::uint32_t due_fault, std::uint32_t due_ms, bool is_bulk, Runtime& runtime);
  /// Tells the nodes to which phase the file calls of `call` belong, if their sites matter.
  void enter_phase_of(const Invocation& call);
  /// Whether the bulk writes of that fault have had their time, have failed too often, or have
  /// brought the nodes to its site.
  [[nodiscard]] bool is_bulk_over(std::uint32_t due_fault) const;
  /// Whether that is because their time has ended, and not because they keep failing.
  [[nodiscard]] bool is_bulk_late() const;
  /// Gives the nodes some time if a bulk write has failed, or a call that waits for them to serve.
  void after_call(bool is_bulk, bool is_ok, Runtime& runtime);
  /// Notes when the call that starts at `call` was made.
  void note_call(Position call);
  /// The call that `client` made at `start` has returned.
  void note_return(ClientId client, Time start, bool has_failed);
  /// A call gives up early during the fault, so that its client can go on at another node.
  [[nodiscard]] Time shorten(Time deadline) const;
  /// The longest that `shorten` lets a call take.
  [[nodiscard]] Time call_limit() const;
  /// The events are spent. No more faults are triggered, except those of a replayed sequence.
  void stop();
  /// Ends the outages of a run that was given up. Not from a fiber.
  void abort();

  [[nodiscard]] bool is_over() const { return phase_ == Phase::kOver; }
  /// Whether the rest of the run is of no use: it is interrupted, a fault has failed, or a node has
  /// exited.
  [[nodiscard]] bool has_given_up() const { return problem_ || has_lost_node_ || is_interrupted(); }
  /// Whether nodes are being kept down or cut off, or are being brought back.
  [[nodiscard]] bool is_in_effect() const { return phase_ == Phase::kStriking || !open_.empty(); }
  /// When the last outage ended, by the scheduler's clock. None if there was none, or it goes on.
  [[nodiscard]] std::optional<Time> healed_at() const { return healed_at_; }
  [[nodiscard]] Time catch_up() const { return traits_.catch_up; }
  [[nodiscard]] const std::optional<std::string>& problem() const { return problem_; }
  [[nodiscard]] const LongFaultTally& tally() const { return tally_; }
  [[nodiscard]] SitesOfNodes sites() const { return power_.sites(); }
  /// The I/O errors during which no file call failed.
  [[nodiscard]] std::uint32_t idle_io_errors() const { return idle_io_errors_; }
  [[nodiscard]] const FaultTimeline& timeline() const { return timeline_; }
  /// Gives the calls of `plan` the times at which they were made, and drops the faults that did not
  /// happen.
  void note_times(Plan& plan) const;

 private:
  enum class Phase : std::uint8_t {
    kLooking,
    kWaiting,
    kArming,  // a fault with an aim was triggered, and the calls that are due wait for that aim
    kAiming,
    kStriking,
    kInEffect,
    kRecovering,
    kOver,
  };

  using Leader = std::optional<std::size_t>;  // among the nodes; none if it is not known
  /// An outage that has to be ended.
  struct OpenOutage {
    Outage outage{};
    std::size_t window = 0;
    std::size_t fault = 0;
    Leader leader{};  // when it began
  };

  void conduct();
  [[nodiscard]] Leader strike(Leader leader);
  void begin_fault(Leader leader);
  void await_aim();
  void await_calls_after_error();
  [[nodiscard]] bool are_aimed_calls_due() const;
  [[nodiscard]] Leader sit_out_fault(Leader leader);
  void await_calls();
  void end_fault();
  [[nodiscard]] Leader find_leader();
  [[nodiscard]] Result<Leader> ask_for_leader(std::optional<Time> wait);
  void change_nodes(const Outage& outage, bool begins);
  void sleep_through(Time length);
  /// Also looks for a node that has exited.
  void note_progress();
  void trigger();
  [[nodiscard]] bool is_interrupted() const { return interrupt_ != nullptr && *interrupt_; }
  template <class Done>
  void wait_until(Runtime& runtime, const Done& done);

  const std::vector<LongFault> faults_;
  const bool in_sequence_;
  const bool is_at_sites_;
  const bool is_replay_;
  const std::uint64_t events_;
  FailsOver& power_;
  const FailoverTraits traits_;
  const std::vector<std::string> nodes_;
  Scheduler& scheduler_;
  ThreadsScheduler* const threads_ = dynamic_cast<ThreadsScheduler*>(&scheduler_);  // or null
  Runtime& runtime_;
  Recorder& recorder_;
  const std::atomic<bool>* const interrupt_;  // or null
  const std::function<void()> on_over_;
  FiberId fiber_ = 0;

  Phase phase_ = Phase::kLooking;
  bool stopped_ = false;
  bool has_lost_node_ = false;
  std::size_t triggered_ = 0;     // how many faults have been
  std::vector<Time> began_at_{};  // of those that have taken effect
  std::size_t paced_by_ = 0;      // the fault over which the next events are spread
  std::uint64_t paced_from_ = 0;  // counts of events
  std::uint64_t paced_until_ = 0;
  Time paced_span_{};
  std::optional<Time> healed_at_{};
  std::uint64_t answers_ = 0;
  std::uint32_t due_fault_ = 0;  // of the script's latest call
  std::uint32_t due_ms_ = 0;
  bool is_in_bulk_ = false;  // that call is a bulk write under its fault
  std::optional<Time> bulk_until_{};
  std::uint32_t bulk_failures_ = 0;
  std::uint32_t calls_after_aim_ = 0;    // since the nodes have reached the site of this fault
  std::uint32_t waits_for_service_ = 0;  // that failed calls may still make; a success ends them
  std::vector<OpenOutage> open_{};
  std::vector<std::string> last_nodes_{};
  std::map<Position, std::pair<std::uint32_t, std::uint32_t>> call_times_{};  // fault, time
  LongFaultTally tally_{};
  std::uint32_t idle_io_errors_ = 0;
  FaultTimeline timeline_{};
  std::optional<std::string> problem_{};
};

}  // namespace causalcheck
