#include "adapters/hosts/virtual_time/scheduler.h"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cassert>
#include <vector>

#include "adapters/hosts/virtual_time/calls/call_table.h"
#include "adapters/hosts/virtual_time/calls/futex_calls.h"
#include "adapters/hosts/virtual_time/calls/timer_calls.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/instructions.h"
#include "adapters/hosts/virtual_time/processes.h"
#include "adapters/hosts/virtual_time/running_thread.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

constexpr Nanos kCallTime = kMicrosecond;
// Short beside any server's timeouts, and long beside a burst of its calls.
constexpr Nanos kTurnTime = kMillisecond;
// Most stalls are those of a busy core, and some of a page fault. None outlasts a heartbeat by
// much.
constexpr Nanos kShortStall = 2 * kMillisecond;
constexpr Nanos kLongStall = 30 * kMillisecond;
constexpr std::int64_t kStallsOfALongOne = 8;
// A longer row of calls without a wait or a write may be a loop that polls a socket or a file.
constexpr int kShortRow = 100;
// A process may make one call of such a row in the time of the shortest sleep. It may save up more
// of them than any program needs to load.
constexpr Nanos kPollTime = 200 * kMicrosecond;
constexpr Nanos kPollTimeSavedMax = 50'000 * kPollTime;
// For so long threads may spin or poll while nothing else is due.
constexpr Nanos kLongestStandstill = 30 * kSecond;
constexpr int kSpinDoublingsMax = 10;
// Only reads of the clock move the time of a thread that computes. A loop that waits for a timer
// may do much between two of them, such as collecting garbage.
constexpr Nanos kClockReadTimeWhenBusy = 50 * SharedPage::kClockReadTime;

/// One turn of a thread.
class Turn {
 public:
  Turn(Simulation& simulation, Thread& thread) : simulation_(simulation), thread_(thread) {}

  void take() {
    while ((!thread_.call || finish_call()) && run_on()) {
    }
    if (thread_.call) thread_.call->file = {};
  }

 private:
  /// False if the thread cannot go on.
  bool finish_call() {
    const long number = thread_.number();
    const Next next = attempt_call(simulation_, thread_);
    if (thread_.is_dead) return false;
    thread_.is_parked = next == Next::kPark;
    if (thread_.is_parked) {
      thread_.is_busy = false;
      thread_.calls_in_a_row = 0;
    }
    if (next != Next::kResume) return false;
    thread_.unpark();
    thread_.call.reset();
    may_end_others_ = number == SYS_execve || number == SYS_execveat || number == SYS_exit_group;
    return !thread_.process->is_paused;
  }

  /// Runs up to the next stop. False if that ends the turn.
  bool run_on() {
    const int signal = std::exchange(signal_, 0);
    simulation_.page.show(thread_.host().clock, simulation_.now(), end_,
                          thread_.is_busy ? kClockReadTimeWhenBusy : SharedPage::kClockReadTime);
    const std::optional<Stop> stop = run_until_stop(
        simulation_, thread_, signal, std::exchange(may_end_others_, false) || signal != 0);
    const Nanos computed = simulation_.page.take_time_of_reads();
    simulation_.timeline.advance(computed);
    if (computed >= kTurnTime / 2) thread_.is_busy = true;
    ++simulation_.outcome.stops;
    if (!stop) {
      sleep_for(kMillisecond << std::min(thread_.idle_rounds++, kSpinDoublingsMax));
      return false;
    }
    if (stop->is_death()) {
      on_exit(*stop);
      return false;
    }
    switch (stop->event()) {
      case 0:
        return on_signal(stop->signal());
      case PTRACE_EVENT_SECCOMP:
        return on_call();
      case PTRACE_EVENT_EXEC:
        on_exec(simulation_, thread_);
        return true;
      default:
        on_birth(simulation_, thread_, stop->event());
        return false;
    }
  }

  // We wait for our own SIGKILL elsewhere.
  void on_exit(Stop stop) {
    const bool was_signalled = WIFSIGNALED(stop.status);
    if (was_signalled && WTERMSIG(stop.status) == SIGKILL)
      throw Unsupported("a process of the simulation was ended from outside");
    const bool ends_process = was_signalled || thread_.number() == SYS_exit_group;
    on_death(simulation_, thread_, stop);
    if (ends_process) reap(simulation_, *thread_.process);
    wake_changed_futexes(simulation_, thread_.host());
  }

  bool on_signal(int signal) {
    if (signal == SIGSEGV && emulate_instruction(simulation_, thread_))
      return simulation_.now() < end_;
    if (signal == SIGSEGV && thread_.blocks_faults)
      simulation_.deviate("SIGSEGV cannot be blocked");
    if (keeps_signal(thread_, signal)) signal_ = signal;
    return true;
  }

  /// Counts a call, and puts it off if the process has polled too much.
  void slow_down_polling() {
    if (thread_.calls_in_a_row < kShortRow) {
      ++thread_.calls_in_a_row;
      simulation_.last_work = simulation_.now();
      return;
    }
    Nanos& due = thread_.process->next_poll;
    thread_.asleep_until = due = std::max(due, simulation_.now() - kPollTimeSavedMax) + kPollTime;
  }

  bool on_call() {
    thread_.was_preempted = false;
    const bool is_free = !begin_call(thread_);
    slow_down_polling();
    const bool is_awake = thread_.asleep_until <= simulation_.now();
    if (is_free) return is_awake;
    simulation_.timeline.advance(kCallTime);
    simulation_.digest.add(thread_.id());
    simulation_.digest.add(thread_.number());
    simulation_.digest.add(simulation_.now());
    Random& random = simulation_.schedule;
    if (!thread_.host().is_harness() && random.one_in(simulation_.tuning.stall_one_in)) {
      sleep_for(random.below(random.one_in(kStallsOfALongOne) ? kLongStall : kShortStall));
      return false;
    }
    return is_awake && simulation_.now() < end_ && !random.one_in(simulation_.tuning.switch_one_in);
  }

  void sleep_for(Nanos span) { thread_.asleep_until = simulation_.now() + span; }

  Simulation& simulation_;
  Thread& thread_;
  const Nanos end_ = simulation_.now() + kTurnTime;
  int signal_ = 0;  // to deliver when it goes on
  bool may_end_others_ = false;
};

class Scheduler {
 public:
  explicit Scheduler(Simulation& simulation) : simulation_(simulation) {}

  void run() {
    while (!simulation_.outcome.exit_code) {
      simulation_.threads.remove_if([](const Thread& thread) { return thread.is_dead; });
      simulation_.processes.remove_if([](const Process& process) { return process.is_dead(); });
      simulation_.network.catch_up();
      simulation_.timeline.run_due_events();
      const Nanos next_timer = fire_due_timers(simulation_);
      unpark_for_ready_files();
      const Nanos next_event = std::min(next_timer, simulation_.timeline.next_event());
      const Nanos next = std::min(next_event, find_runnable());
      end_standstill(next_event);
      if (!runnable_.empty()) {
        Turn(simulation_, *runnable_[simulation_.schedule.below(runnable_.size())]).take();
      } else if (next < kForEver) {
        assert(next > simulation_.now());
        simulation_.timeline.advance(next - simulation_.now());
      } else {
        throw Unsupported("every thread waits for ever");
      }
    }
  }

 private:
  /// A thread that spins, polls or tries a lock again and again never looks as if it waited.
  void end_standstill(Nanos next_event) {
    const auto has_deadline = [](const Thread& thread) {
      return thread.call && thread.call->deadline && !thread.process->is_paused &&
             thread.host().clock.time_of(*thread.call->deadline) < kForEver;
    };
    const bool is_anything_due =
        next_event < kForEver || std::ranges::any_of(simulation_.threads, has_deadline);
    if (std::exchange(was_anything_due_, is_anything_due))
      simulation_.last_work = simulation_.now();
    if (simulation_.now() - simulation_.last_work > kLongestStandstill)
      throw Unsupported("every thread spins or waits for ever");
  }

  void unpark_for_ready_files() {
    files_.clear();
    owners_.clear();
    for (Thread& thread : simulation_.threads) {
      for (const AwaitedFile& file : thread.awaited) {
        files_.push_back({file.copy.get(), file.events, 0});
        owners_.emplace_back(&thread, file.wakes);
      }
    }
    while (::poll(files_.data(), files_.size(), 0) < 0) {
      if (errno != EINTR) checked(-1, "poll the files of all threads");
    }
    for (std::size_t i = 0; i < files_.size(); ++i) {
      if ((files_[i].revents & owners_[i].second) != 0) owners_[i].first->unpark();
    }
  }

  /// Returns when the first of the others can run by itself.
  Nanos find_runnable() {
    runnable_.clear();
    Nanos next = kForEver;
    for (Thread& thread : simulation_.threads) {
      if (thread.is_dead || thread.process->is_paused || thread.vfork_child != 0) continue;
      Nanos due = thread.asleep_until;
      if (thread.is_parked) {
        const std::optional<Deadline>& deadline = thread.call->deadline;
        due = deadline ? thread.host().clock.time_of(*deadline) : kForEver;
      }
      if (due > simulation_.now()) {
        next = std::min(next, due);
      } else {
        thread.unpark();
        runnable_.push_back(&thread);
      }
    }
    return next;
  }

  Simulation& simulation_;
  std::vector<Thread*> runnable_{};
  std::vector<pollfd> files_{};
  std::vector<std::pair<Thread*, short>> owners_{};  // of those, with AwaitedFile::wakes
  bool was_anything_due_ = false;
};

}  // namespace

void run_scheduler(Simulation& simulation) { Scheduler(simulation).run(); }

}  // namespace causalcheck::virtual_time
