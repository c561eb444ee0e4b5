#include "adapters/hosts/virtual_time/running_thread.h"

#include <sys/time.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/processes.h"

namespace causalcheck::virtual_time {
namespace {

// These count the hundredths of a second that a thread has spent in user mode since its last stop.
constexpr long kFirstLook = 2;
constexpr long kFirstLookAtHarness = 200;  // whose checkers compute for long
constexpr long kPreemption = 300;
// So looking for a cycle takes about as long as the thread has run.
constexpr long kStepsOfAHundredth = 400;
// An inner loop may repeat a few states, so this many have to repeat with one period.
constexpr std::size_t kStatesOfACycle = 300;

/// With the top of the stack, where unoptimised code keeps its counters.
std::size_t hash_of_state(Thread& thread) {
  constexpr Word kRedZoneBytes = 128;
  struct {
    user_regs_struct registers{};
    user_fpregs_struct vectors{};
    std::array<char, 4 * kRedZoneBytes> stack{};
  } state;
  state.registers = thread.load_registers();
  state.registers.eflags = 0;  // they show the low bits of a statistic that the loop counts
  ::ptrace(PTRACE_GETFPREGS, thread.id(), 0, &state.vectors);
  static_cast<void>(thread.read_some(state.registers.rsp - kRedZoneBytes, state.stack.data(),
                                     state.stack.size()));
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(&state), sizeof state});
}

std::optional<std::size_t> least_state_of_cycle(const std::vector<std::size_t>& states) {
  constexpr auto kLast = static_cast<std::ptrdiff_t>(kStatesOfACycle);
  for (std::ptrdiff_t period = 1; period + kLast <= std::ssize(states); ++period) {
    if (std::equal(states.end() - kLast, states.end(), states.end() - kLast - period))
      return *std::min_element(states.end() - period, states.end());
  }
  return std::nullopt;
}

class RunningThread {
 public:
  RunningThread(Simulation& simulation, Thread& thread, bool may_end_others)
      : simulation_(simulation), thread_(thread), awaits_all_(may_end_others) {}

  std::optional<Stop> run(int signal) {
    for (thread_.resume(signal);; thread_.resume()) {
      std::optional<Stop> stop = await();
      if (!std::exchange(is_interrupted_, false) && stop->event() != PTRACE_EVENT_STOP) return stop;
      // Our interrupt may still be pending, and must not cut the call short.
      if (stop->event() == PTRACE_EVENT_SECCOMP) {
        thread_.begin_call();
        thread_.repeat_call();
        continue;
      }
      if (stop->event() != PTRACE_EVENT_STOP || look_for_cycle(stop)) return stop;
      if (preempts()) return std::nullopt;
    }
  }

 private:
  Stop await() {
    while (true) {
      Stop stop;
      const pid_t id = ::waitpid(awaits_all_ ? -1 : thread_.id(), &stop.status, __WALL);
      if (id < 0 && errno != EINTR) checked(id, "wait for a thread");
      if (id < 0) {
        on_tick();
      } else if (id == thread_.id() || took_over_process(id, stop)) {
        return stop;
      } else {
        on_other_thread(id, stop);
      }
    }
  }

  /// Whether the thread has executed a program, and so has replaced the first of its process.
  bool took_over_process(pid_t id, Stop stop) {
    if (stop.event() != PTRACE_EVENT_EXEC) return false;
    Thread& first = *find_thread(simulation_, id);
    first.is_dead = true;
    first.unpark();
    first.call.reset();
    thread_.set_id(id);
    return true;
  }

  void on_other_thread(pid_t id, Stop stop) {
    Thread* const other = find_thread(simulation_, id);
    if (!stop.is_death()) {
      simulation_.early_births.insert(id);
    } else if (other != nullptr && other->process == thread_.process) {
      on_death(simulation_, *other, stop);
    } else if (other != nullptr) {
      throw Unsupported("a process of the simulation was ended from outside");
    }
  }

  void on_tick() {
    awaits_all_ = true;
    thread_.note_tick(ticks_asleep_);
    const std::string stat =
        proc_text(thread_.proc_path("task/" + std::to_string(thread_.id()) + "/stat"));
    const long used = std::stol(StatFields::at(stat, StatFields::kUserTicks));
    if (!used_at_first_tick_) used_at_first_tick_ = used;
    spent_ = used - *used_at_first_tick_;
    if (spent_ < next_look_ || is_interrupted_ || is_stepping_) return;
    next_look_ = 2 * spent_;
    // A thread that keeps reading the clock uses up its turn, and so stops by itself.
    const std::int64_t reads = simulation_.page.reads_made();
    if (2 * (reads - std::exchange(reads_at_last_look_, reads)) >= spent_) return;
    is_interrupted_ = true;
    ::ptrace(PTRACE_INTERRUPT, thread_.id(), 0, 0);
  }

  /// True if the thread spins, or has come to another stop. `stop` is then the result of `run`.
  bool look_for_cycle(std::optional<Stop>& stop) {
    std::vector<std::size_t> states;
    std::optional<std::size_t> least;
    const auto steps = static_cast<std::size_t>(std::min(spent_, kPreemption) * kStepsOfAHundredth);
    is_stepping_ = true;
    for (std::size_t step = 1; step <= (least ? 2 * steps : steps); ++step) {
      thread_.resume(0, PTRACE_SINGLESTEP);
      stop = await();
      if (stop->event() == PTRACE_EVENT_STOP) continue;
      if (stop->signal() != SIGTRAP) return true;
      states.push_back(hash_of_state(thread_));
      if (states.back() == least) {
        stop.reset();
        return true;
      }
      if (!least && step % kStatesOfACycle == 0) least = least_state_of_cycle(states);
    }
    is_stepping_ = false;
    return false;
  }

  bool preempts() {
    if (thread_.host().is_harness() || (spent_ < kPreemption && !thread_.was_preempted))
      return false;
    thread_.was_preempted = true;
    simulation_.deviate(
        "a thread computed for seconds without a system call, and was preempted in real time",
        Harm::kFailure);
    return true;
  }

  Simulation& simulation_;
  Thread& thread_;
  // The first thread of a process is not reported until the others are reaped. But waiting for
  // any thread takes time for each.
  bool awaits_all_;
  bool is_interrupted_ = false;
  bool is_stepping_ = false;
  int ticks_asleep_ = 0;
  std::optional<long> used_at_first_tick_{};
  long spent_ = 0;
  std::int64_t reads_at_last_look_ = 0;
  long next_look_ = thread_.host().is_harness() ? kFirstLookAtHarness : kFirstLook;
};

}  // namespace

void start_real_ticks() {
  constexpr timeval kTick{0, 10'000};
  struct sigaction tick {};
  tick.sa_handler = [](int) {};
  checked(::sigaction(SIGALRM, &tick, nullptr), "handle a signal");
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  const itimerval period{kTick, kTick};
  checked(::setitimer(ITIMER_REAL, &period, nullptr), "set a timer");
}

void stop_real_ticks() {
  const itimerval never{};
  ::setitimer(ITIMER_REAL, &never, nullptr);
}

std::optional<Stop> run_until_stop(Simulation& simulation, Thread& thread, int signal,
                                   bool may_end_others) {
  return RunningThread(simulation, thread, may_end_others).run(signal);
}

}  // namespace causalcheck::virtual_time
