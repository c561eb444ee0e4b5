#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "harness/run/schedule/loop/event_loop.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/workload/plan/choice_streams.h"

namespace causalcheck {

/// What is behind ThreadsScheduler. Everything is guarded by `mutex_` unless it says otherwise.
class ThreadsScheduler::Impl {
 public:
  explicit Impl(ThreadsLimits limits) : limits_(limits) {}
  ~Impl();
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  void begin(const Plan& plan);
  FiberId spawn(std::uint32_t client, std::string name, std::function<void()> body);
  void share_one_thread() { on_loop_ = true; }
  void run();
  Runtime& runtime_of(std::uint32_t client, Time wall_offset);
  Choices& choices_of(std::uint32_t client, ChoiceUse use);
  static void calls(std::uint32_t operation) { self_->running->call.operation = operation; }
  [[nodiscard]] static std::string take_node() { return std::exchange(self_->running->node, {}); }
  static void plan_call(const PlannedCall& planned);
  static void note_fault_choices(std::span<const std::uint32_t> choices);
  [[nodiscard]] const std::map<std::uint32_t, PlannedCall>& noted_calls() const { return noted_; }
  [[nodiscard]] std::vector<std::uint32_t> consumed() const { return streams_.consumed(); }

  void note_progress() { progressed_at_ = now() - excused(); }
  void on_first_stall(std::function<void(std::string)> handle) { on_stall_ = std::move(handle); }
  void park(const char* waits_for);
  void wake(FiberId id);
  void enter(const BackendCall& call);
  void leave();
  [[nodiscard]] bool pause_call();
  [[nodiscard]] bool resume_call();
  [[nodiscard]] FiberId current() const { return self_->running->id; }
  void yield();
  void sleep_until(Time time);

  [[nodiscard]] std::uint64_t steps() const { return steps_.load(std::memory_order_relaxed); }
  [[nodiscard]] Time now() const;
  [[nodiscard]] Time steady_origin() const { return began_.time_since_epoch(); }
  [[nodiscard]] std::string status() const;
  [[nodiscard]] Time excused() const { return excused_.load(); }
  /// True when a thread is left behind: this object must live on.
  [[nodiscard]] bool abandoned() const { return abandoned_.load(); }

 private:
  using Clock = std::chrono::steady_clock;
  using Lock = std::unique_lock<std::mutex>;
  enum class State : std::uint8_t { kReady, kParked, kCalling, kEnded };

  struct Wait {
    const char* waits_for = "";
    const char* topic = "";
    Time since{};
    Time deadline{};
  };

  // An operation that a fiber is making. Only its own thread touches it.
  struct OpenCall {
    std::optional<std::uint32_t> operation{};
    PlannedCall noted{};
    std::optional<Choices> draws{};  // where they were planned
    std::optional<Choices> faults{};
  };

  // What the run knows as a fiber.
  struct Task : Wait {
    OpenCall call{};
    std::string node{};  // of its last call
    FiberId id = 0;
    std::uint32_t client = 0;
    std::string name{};
    std::function<void()> body{};
    State state = State::kReady;
    bool wake_came = false;
    std::optional<Wait> around{};      // the call in whose middle the harness is at work
    std::uint32_t late_looks = 0;      // of the supervisor, while the call is overdue
    std::condition_variable roused{};  // by a wake, or because the run is cancelled
  };

  // A pooled thread. It runs one body after another and waits in the pool in between.
  struct Worker {
    Task* task = nullptr;  // what it has to run
    bool quits = false;
    std::condition_variable has_task{};
    Lock* held = nullptr;  // its own: the lock, in a fiber of it
    Task* running = nullptr;
    std::thread thread{};
  };

  class ClientRuntime final : public Runtime {
   public:
    explicit ClientRuntime(Impl& impl, std::uint32_t client) : impl_(impl), client_(client) {}
    void set_offset(Time offset) { offset_.store(offset); }
    Time now() override { return impl_.now(); }
    Time wall_now() override { return impl_.now() + offset_.load(); }
    void sleep_until(Time time) override { impl_.sleep_until(time); }
    void yield() override { impl_.yield(); }
    std::uint32_t choose(std::uint32_t n) override;
    void note_node(std::string_view node) override {
      if (open_call() != nullptr) self_->running->node = node;
    }

   private:
    Impl& impl_;
    const std::uint32_t client_;
    std::atomic<Time> offset_{};
    std::mutex mutex_{};  // guards the stream of what the runtime answers
  };

  static thread_local Worker* self_;

  /// Of the calling thread; null where it makes none.
  [[nodiscard]] static OpenCall* open_call();
  void work(Worker& worker);
  void run_body(Task& task);
  void hand_out(FiberId id);
  void supervise(Lock& lock);
  void run_loop(Lock& lock);
  void wait_on_loop(EventLoop::Wait wait);
  void check_run_limit();
  void excuse_suspension(Time length);
  void look_for_stuck();
  void give_up(std::exception_ptr error);
  void fail(std::exception_ptr error);
  [[nodiscard]] bool check_cancelled() const;
  void check_deadlock();
  [[noreturn]] void go_nowhere(Lock& lock);
  void describe(std::string& out) const;

  const ThreadsLimits limits_;
  mutable std::mutex mutex_{};
  std::condition_variable done_{};
  Clock::time_point began_ = Clock::now();  // constant while a run is on
  std::uint32_t streams_of_ = 0;
  ChoiceStreams streams_{};
  std::map<std::uint32_t, PlannedCall> noted_{};
  std::atomic<std::uint64_t> steps_{0};
  std::uint32_t at_work_ = 0;    // calls in whose middle the harness is
  std::atomic<Time> excused_{};  // the time in which there was one, as the supervisor saw it
  Time progressed_at_{};         // not counting excused or suspended time before it
  std::function<void(std::string)> on_stall_{};

  std::deque<Task> tasks_{};  // those beyond count_ are left over from other runs
  FiberId count_ = 0;
  FiberId live_ = 0;
  bool running_ = false;
  FiberId parked_ = 0;
  std::atomic<bool> cancelling_{false};  // written with the lock held
  std::exception_ptr error_{};
  std::atomic<bool> abandoned_{false};

  std::vector<std::unique_ptr<Worker>> workers_{};
  bool on_loop_ = false;  // constant while a run is on
  EventLoop loop_{};
  std::deque<Worker> loop_workers_{};  // by fiber; they have no thread
  std::deque<ClientRuntime> runtimes_{};
};

}  // namespace causalcheck
