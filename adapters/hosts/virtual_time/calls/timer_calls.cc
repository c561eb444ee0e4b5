// Alarms, POSIX timers and timerfds. A timerfd is a real one that is never armed with the program's
// time: we make it expire at once when that time has come. Its real period is decades, and
// has the id of our Timer, since no inode tells timerfds apart.
#include "adapters/hosts/virtual_time/calls/timer_calls.h"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/processes.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

using TimerKind = Timer::Kind;

Timer* find_timer(Process& process, TimerKind kind, int id) {
  const auto found = std::ranges::find_if(
      process.timers, [&](const Timer& timer) { return timer.kind == kind && timer.id == id; });
  return found == process.timers.end() ? nullptr : &*found;
}

Timer& timer_of(Process& process, TimerKind kind, int id) {
  Timer* const known = find_timer(process, kind, id);
  return known != nullptr ? *known : process.timers.emplace_back(Timer{kind, id});
}

/// In the layout of itimerspec and itimerval: the period, and then the time that is left.
std::array<timespec, 2> setting_of(const Simulation& simulation, const Thread& thread,
                                   const Timer& timer, Nanos unit) {
  const Nanos left =
      timer.due
          ? std::max(unit, timer.due->reading - simulation.read_clock(thread, timer.due->clock))
          : 0;
  std::array setting{to_timespec(timer.period), to_timespec(left)};
  for (timespec& time : setting) time.tv_nsec /= unit;
  return setting;
}

void arm(const Simulation& simulation, const Thread& thread, Timer& timer, Nanos first,
         Nanos period, bool is_absolute) {
  timer.period = period;
  timer.expirations = 0;
  timer.due = is_absolute ? Deadline{timer.clock, first}
                          : Deadline{ClockKind::kMonotonic,
                                     simulation.read_clock(thread, ClockKind::kMonotonic) + first};
  if (first == 0) timer.due.reset();
}

/// timer_settime and timerfd_settime, which have the same arguments and flag.
Next set_timer(Simulation& simulation, Thread& thread, Timer& timer) {
  const Word setting = thread.argument(2);
  if (setting == 0) throw CallError{EFAULT};
  const Nanos period = timespec_at(thread, setting).value_or(0);
  const Nanos first = timespec_at(thread, setting + sizeof(timespec)).value_or(0);
  thread.put(thread.argument(3), setting_of(simulation, thread, timer, 1));
  arm(simulation, thread, timer, first, period, (thread.int_argument(1) & TIMER_ABSTIME) != 0);
  return answer(thread, 0);
}

Next get_timer(Simulation& simulation, Thread& thread, const Timer& timer, Nanos unit) {
  thread.put(thread.argument(1), setting_of(simulation, thread, timer, unit));
  return answer(thread, 0);
}

Next on_alarm(Simulation& simulation, Thread& thread) {
  Timer& timer = timer_of(*thread.process, TimerKind::kAlarm, 0);
  const timespec left = setting_of(simulation, thread, timer, 1).back();
  arm(simulation, thread, timer, static_cast<unsigned>(thread.argument(0)) * kSecond, 0, false);
  return answer(thread,
                left.tv_sec + (left.tv_nsec >= (left.tv_sec == 0 ? 1 : kSecond / 2) ? 1 : 0));
}

// Computing takes no time, so the timers of profilers never expire.
Next on_setitimer(Simulation& simulation, Thread& thread) {
  if (static_cast<unsigned>(thread.argument(0)) > ITIMER_PROF) throw CallError{EINVAL};
  Timer of_profiler;
  Timer& timer = thread.int_argument(0) == ITIMER_REAL
                     ? timer_of(*thread.process, TimerKind::kAlarm, 0)
                     : of_profiler;
  const Word setting = thread.argument(1);
  const auto given = setting == 0 ? itimerval{} : thread.get<itimerval>(setting);
  if (std::max(given.it_interval.tv_usec, given.it_value.tv_usec) >= kSecond / kMicrosecond)
    throw CallError{EINVAL};
  const Nanos period = timeval_at(thread, setting).value_or(0);
  const Nanos first = timeval_at(thread, setting == 0 ? 0 : setting + sizeof(timeval)).value_or(0);
  thread.put(thread.argument(2), setting_of(simulation, thread, timer, kMicrosecond));
  arm(simulation, thread, timer, first, period, false);
  return answer(thread, 0);
}

Next on_getitimer(Simulation& simulation, Thread& thread) {
  if (thread.int_argument(0) != ITIMER_REAL) return Next::kResume;
  return get_timer(simulation, thread, timer_of(*thread.process, TimerKind::kAlarm, 0),
                   kMicrosecond);
}

Next on_timer_create(Simulation& /*simulation*/, Thread& thread) {
  const std::optional<ClockKind> clock = kind_of_clock(thread.int_argument(0));
  if (!clock) throw CallError{EINVAL};
  Timer timer{.kind = TimerKind::kPosix, .clock = *clock};
  while (find_timer(*thread.process, timer.kind, timer.id) != nullptr) ++timer.id;
  timer.value.sival_int = timer.id;
  if (thread.argument(1) != 0) {
    const auto event = thread.get<sigevent>(thread.argument(1));
    timer.value = event.sigev_value;
    timer.signal = event.sigev_notify == SIGEV_NONE ? 0 : event.sigev_signo;
    if (event.sigev_notify == SIGEV_THREAD_ID) timer.thread = event._sigev_un._tid;
  }
  if (timer.signal < 0 || timer.signal >= NSIG) throw CallError{EINVAL};
  if (*clock == ClockKind::kProcessor) timer.signal = 0;
  thread.put(thread.argument(2), timer.id);
  thread.process->timers.push_back(timer);
  return answer(thread, 0);
}

Next on_posix_timer(Simulation& simulation, Thread& thread) {
  Timer* const timer = find_timer(*thread.process, TimerKind::kPosix, thread.int_argument(0));
  if (timer == nullptr) throw CallError{EINVAL};
  if (thread.number() == SYS_timer_settime) return set_timer(simulation, thread, *timer);
  if (thread.number() == SYS_timer_gettime) return get_timer(simulation, thread, *timer, 1);
  if (thread.number() == SYS_timer_getoverrun)
    return answer(thread,
                  std::max<std::int64_t>(0, static_cast<std::int64_t>(timer->expirations) - 1));
  thread.process->timers.remove_if([timer](const Timer& one) { return &one == timer; });
  return answer(thread, 0);
}

constexpr time_t kPeriodOfIdZero = 1'000'000'000;

/// That of a timerfd, or a negative number.
int id_of_timer_file(const FileDescriptor& file) {
  itimerspec setting{};
  ::timerfd_gettime(file.get(), &setting);
  return static_cast<int>(setting.it_interval.tv_sec - kPeriodOfIdZero);
}

void set_ready(const FileDescriptor& file, const Timer& timer, bool is_ready) {
  const itimerspec long_ago{{kPeriodOfIdZero + timer.id, 0}, {0, is_ready ? 1 : 0}};
  checked(::timerfd_settime(file.get(), TFD_TIMER_ABSTIME, &long_ago, nullptr), "set a timer");
  for (pollfd expiry{file.get(), POLLIN, 0}; is_ready && ::poll(&expiry, 1, -1) <= 0;) {
  }
}

Next on_timerfd_create(Simulation& simulation, Thread& thread) {
  const std::int64_t file = thread.run(SYS_timerfd_create);
  if (file < 0) return answer(thread, file);
  const Timer& timer = thread.process->timers.emplace_back(
      Timer{TimerKind::kFile, static_cast<int>(++simulation.serial),
            kind_of_clock(thread.int_argument(0)).value_or(ClockKind::kMonotonic)});
  set_ready(thread.process->copy_of(static_cast<int>(file)), timer, false);
  return answer(thread, file);
}

Next on_timerfd(Simulation& simulation, Thread& thread) {
  const int id = id_of_timer_file(thread.call->file);
  if (id < 0) return Next::kResume;
  Timer& timer = timer_of(*thread.process, TimerKind::kFile, id);
  timer.file = thread.int_argument(0);
  if (thread.number() == SYS_timerfd_gettime) return get_timer(simulation, thread, timer, 1);
  if (timer.expirations > 0) set_ready(thread.call->file, timer, false);
  return set_timer(simulation, thread, timer);
}

/// Not open if the process has closed all its descriptors of `timer`.
FileDescriptor file_of_timer(const Process& process, Timer& timer) {
  if (FileDescriptor file = process.copy_of(timer.file); id_of_timer_file(file) == timer.id)
    return file;
  std::error_code gone;
  for (const auto& entry :
       std::filesystem::directory_iterator("/proc/" + std::to_string(process.id) + "/fd", gone)) {
    timer.file = std::stoi(entry.path().filename());
    if (FileDescriptor file = process.copy_of(timer.file); id_of_timer_file(file) == timer.id)
      return file;
  }
  return {};
}

void expire_file(const Process& process, Timer& timer, std::uint64_t count) {
  const FileDescriptor file = file_of_timer(process, timer);
  if (!file.is_open()) return timer.due.reset();
  if (std::exchange(timer.expirations, timer.expirations + count) == 0)
    set_ready(file, timer, true);
}

void expire(Simulation& simulation, Process& process, Timer& timer, std::uint64_t count) {
  if (timer.kind == TimerKind::kFile) return expire_file(process, timer, count);
  if (timer.signal == 0) return;
  // While its signal is pending, a timer only counts.
  Thread* const target = find_thread(simulation, timer.thread == 0 ? process.id : timer.thread);
  if (timer.expirations > 0 && target != nullptr &&
      (pending_signals(*target) & only(timer.signal)) != 0) {
    timer.expirations += count;
    return;
  }
  timer.expirations = count;
  siginfo_t info{};
  info.si_signo = timer.signal;
  info.si_code = SI_TIMER;
  info.si_value = timer.value;
  info.si_overrun = static_cast<int>(count - 1);
  if (timer.thread == 0) {
    ::syscall(SYS_rt_sigqueueinfo, process.id, timer.signal, &info);
  } else {
    ::syscall(SYS_rt_tgsigqueueinfo, process.id, timer.thread, timer.signal, &info);
  }
  expect_signal(simulation, process);
}

}  // namespace

Nanos fire_due_timers(Simulation& simulation) {
  Nanos next = kForEver;
  for (Process& process : simulation.processes) {
    const HostClock& clock = process.host->clock;
    for (Timer& timer : process.timers) {
      if (timer.due && clock.time_of(*timer.due) <= simulation.now()) {
        const Nanos late = clock.read(timer.due->clock, simulation.now()) - timer.due->reading;
        const Nanos count = timer.period == 0 ? 1 : late / timer.period + 1;
        timer.due->reading += count * timer.period;
        if (timer.period == 0) timer.due.reset();
        expire(simulation, process, timer, static_cast<std::uint64_t>(count));
      }
      if (timer.due) next = std::min(next, clock.time_of(*timer.due));
    }
  }
  return next;
}

std::optional<Next> read_timer_file(Thread& thread) {
  const FileDescriptor& file = thread.call->file;
  if ((thread.call->status.st_mode & S_IFMT) != 0 || thread.process->timers.empty())
    return std::nullopt;
  Timer* const timer = find_timer(*thread.process, TimerKind::kFile, id_of_timer_file(file));
  if (timer == nullptr || timer->expirations == 0 || thread.number() != SYS_read ||
      thread.argument(2) < sizeof timer->expirations)
    return std::nullopt;
  set_ready(file, *timer, false);
  thread.put(thread.argument(1), std::exchange(timer->expirations, 0));
  return answer(thread, sizeof timer->expirations);
}

TrappedCalls timer_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_alarm, on_alarm},
          {SYS_setitimer, on_setitimer},
          {SYS_getitimer, on_getitimer},
          {SYS_timer_create, on_timer_create},
          {SYS_timer_settime, on_posix_timer},
          {SYS_timer_gettime, on_posix_timer},
          {SYS_timer_getoverrun, on_posix_timer},
          {SYS_timer_delete, on_posix_timer},
          {SYS_timerfd_create, on_timerfd_create},
          {SYS_timerfd_settime, on_timerfd, kOnFile},
          {SYS_timerfd_gettime, on_timerfd, kOnFile}};
}

}  // namespace causalcheck::virtual_time
