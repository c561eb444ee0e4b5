#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "harness/run/schedule/scheduler.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// How long the threads of a run may take, in real time, before it is given up.
struct ThreadsLimits {
  /// A call that is not back so long after its deadline is stuck.
  Time after_deadline = std::chrono::seconds(5);
  /// How long a run may go without progress (ThreadsScheduler::note_progress).
  Time run = std::chrono::minutes(1);
};

/// The scheduler for backends that need real threads: one for each fiber, and the real clock.
///
/// One lock stands for the one thread of the deterministic scheduler. A fiber holds it but for its
/// waits and its calls of the backend. The plan fixes what is drawn (a stream for each client, see
/// ChoiceStreams); who goes on is the machine's business.
///
/// Every wait is bounded. A call that does not return by its deadline and the limit after it makes
/// `run` throw ClientStuck, which says who waits for what and since when; the threads of that call
/// are left behind and go nowhere when they come back. They come back to this object, which may
/// not be destroyed then. A run that makes no progress for its limit makes `run` throw RunOverdue.
/// If every fiber is parked, that is a deadlock of the harness: SchedulerError, as of the
/// deterministic scheduler.
///
/// A call entered inside of a call is the harness at work on a server while the client waits. It
/// has a deadline of its own; the time it takes counts neither for the call around it nor for the
/// run.
///
/// One object serves many runs, one after another, and keeps its threads. All but `status` and the
/// runtimes is for the thread that calls `run` and for the fibers.
class ThreadsScheduler final : public Scheduler {
 public:
  explicit ThreadsScheduler(ThreadsLimits limits = {});
  ~ThreadsScheduler() override;

  /// Forgets the run before and starts one: the clock counts from here. Clients 0 to plan.clients,
  /// the last one for what no client does.
  void begin(const Plan& plan);
  /// After `begin`, for a backend that SharesOneThread: the fibers of this run take turns on the
  /// thread that calls `run`. Nobody is left to notice a call that is stuck, but the watchdog.
  void share_one_thread();
  /// The choices that the run consumed, as a saved plan holds them. Not while it goes on.
  [[nodiscard]] std::vector<std::uint32_t> consumed() const;

  /// The backend has answered a call properly: the run's limit starts over. For a fiber.
  void note_progress();
  /// The first stall of this run does not end it. `handle` gets its text, with the lock held, and
  /// has to note progress.
  void on_first_stall(std::function<void(std::string)> handle);
  /// What the calling fiber enters next is `operation` of the history: its draws are noted.
  void calls(std::uint32_t operation);
  /// The next such call draws what `planned` says, and nothing of its client's streams.
  void plan_call(const PlannedCall& planned);
  /// The call that the fiber is in has drawn these for its faults.
  void note_fault_choices(std::span<const std::uint32_t> choices);
  /// The node that the fiber's last call was sent to, if the adapter said so (Runtime::note_node).
  [[nodiscard]] std::string take_node();
  /// The calls of the run that drew something or were delayed, by operation. Not while it goes on.
  [[nodiscard]] const std::map<std::uint32_t, PlannedCall>& noted_calls() const;

  FiberId spawn(std::uint32_t client, std::string name, std::function<void()> body) override;
  void run() override;
  Runtime& runtime_of(std::uint32_t client, Time wall_offset) override;
  Choices& choices_of(std::uint32_t client, ChoiceUse use = ChoiceUse::kCascade) override;
  void park(const char* waits_for) override;
  void wake(FiberId fiber) override;
  [[nodiscard]] FiberId current() const override;
  /// Lets go of the lock, and takes it again.
  void enter(const BackendCall& call) override;
  void leave(CallKind kind) override;
  [[nodiscard]] bool pause_call() override;
  [[nodiscard]] bool resume_call() override;

  /// Not known: the machine does not say. 0.
  [[nodiscard]] std::uint64_t switches_inside() const override { return 0; }
  /// Calls of the backend.
  [[nodiscard]] std::uint64_t steps() const override;
  [[nodiscard]] Time now() const override;
  /// What the steady clock showed when `now` was 0.
  [[nodiscard]] Time steady_origin() const;
  [[nodiscard]] std::string status() const override;
  /// For how long of the run the harness was at work on servers. From any thread.
  [[nodiscard]] Time excused() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace causalcheck
