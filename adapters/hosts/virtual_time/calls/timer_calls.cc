// Alarms, POSIX timers and timerfds. A timerfd is a real one that is never armed with the program's
// time: we make it expire at once when that time has come.
#include "adapters/hosts/virtual_time/calls/timer_calls.h"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>

#include <algorithm>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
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
  Timer of_profiler;
  Timer& timer = thread.int_argument(0) == ITIMER_REAL
                     ? timer_of(*thread.process, TimerKind::kAlarm, 0)
                     : of_profiler;
  const Word setting = thread.argument(1);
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
  if (thread.number() == SYS_timer_delete)
    thread.process->timers.remove_if([timer](const Timer& one) { return &one == timer; });
  return answer(thread, 0);  // no overrun is counted
}

Next on_timerfd_create(Simulation& /*simulation*/, Thread& thread) {
  const std::int64_t file = thread.run(SYS_timerfd_create);
  if (file >= 0) {
    const auto id = static_cast<int>(file);
    timer_of(*thread.process, TimerKind::kFile, id) = {
        TimerKind::kFile, id,
        kind_of_clock(thread.int_argument(0)).value_or(ClockKind::kMonotonic)};
  }
  return answer(thread, file);
}

Next on_timerfd(Simulation& simulation, Thread& thread) {
  const int file = thread.call->file.get();
  itimerspec never{};
  if (::timerfd_gettime(file, &never) != 0) throw CallError{errno};
  Timer& timer = timer_of(*thread.process, TimerKind::kFile, thread.int_argument(0));
  if (thread.number() == SYS_timerfd_gettime) return get_timer(simulation, thread, timer, 1);
  if (timer.expirations > 0) ::timerfd_settime(file, 0, &never, nullptr);  // so it is not ready
  return set_timer(simulation, thread, timer);
}

void expire_file(const Process& process, Timer& timer) {
  const FileDescriptor file = process.copy_of(timer.id);
  itimerspec long_ago{};
  if (::timerfd_gettime(file.get(), &long_ago) != 0) return timer.due.reset();  // it was closed
  if (timer.expirations++ > 0) return;
  long_ago = {{}, {0, 1}};
  checked(::timerfd_settime(file.get(), TFD_TIMER_ABSTIME, &long_ago, nullptr), "set a timer");
  for (pollfd expiry{file.get(), POLLIN, 0}; ::poll(&expiry, 1, -1) <= 0;) {
  }
}

void expire(Simulation& simulation, Process& process, Timer& timer) {
  if (timer.kind == TimerKind::kFile) return expire_file(process, timer);
  if (timer.signal == 0) return;
  siginfo_t info{};
  info.si_signo = timer.signal;
  info.si_code = SI_TIMER;
  info.si_value = timer.value;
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
        if (timer.period == 0) timer.due.reset();
        if (timer.period > 0) timer.due->reading += (late / timer.period + 1) * timer.period;
        expire(simulation, process, timer);
      }
      if (timer.due) next = std::min(next, clock.time_of(*timer.due));
    }
  }
  return next;
}

std::optional<Next> read_timer_file(Thread& thread) {
  Timer* const timer = find_timer(*thread.process, TimerKind::kFile, thread.int_argument(0));
  const itimerspec never{};
  if (timer == nullptr || timer->expirations == 0 || thread.number() != SYS_read ||
      thread.argument(2) < sizeof timer->expirations ||
      ::timerfd_settime(thread.call->file.get(), 0, &never, nullptr) != 0)
    return std::nullopt;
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
