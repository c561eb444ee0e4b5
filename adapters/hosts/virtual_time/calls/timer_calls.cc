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

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/processes.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

using TimerKind = Timer::Kind;

std::list<Timer>& timers_of(Process& process, TimerKind kind) {
  return kind == TimerKind::kFile ? process.host->timer_files : process.timers;
}

Timer* find_timer(Process& process, TimerKind kind, int id) {
  std::list<Timer>& timers = timers_of(process, kind);
  const auto found = std::ranges::find_if(
      timers, [&](const Timer& timer) { return timer.kind == kind && timer.id == id; });
  return found == timers.end() ? nullptr : &*found;
}

Timer& timer_of(Process& process, TimerKind kind, int id) {
  Timer* const known = find_timer(process, kind, id);
  return known != nullptr ? *known : timers_of(process, kind).emplace_back(Timer{kind, id});
}

// Computing takes no time.
void note_timer_of_processor(Simulation& simulation) {
  simulation.deviate("a timer of processor time never expires", Harm::kFailure);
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
  const Nanos first = timespec_at(thread, setting + sizeof(timespec)).value_or(kForEver);
  if (timer.clock == ClockKind::kProcessor && first != 0) note_timer_of_processor(simulation);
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
  if (&timer == &of_profiler && first != 0) note_timer_of_processor(simulation);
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
  const Timer& timer = thread.host().timer_files.emplace_back(
      Timer{TimerKind::kFile, static_cast<int>(++simulation.serial),
            kind_of_clock(thread.int_argument(0)).value_or(ClockKind::kMonotonic)});
  set_ready(thread.process->copy_of(static_cast<int>(file)), timer, false);
  return answer(thread, file);
}

Next on_timerfd(Simulation& simulation, Thread& thread) {
  const int id = id_of_timer_file(thread.call->file);
  if (id < 0) return Next::kResume;
  Timer& timer = timer_of(*thread.process, TimerKind::kFile, id);
  timer.file = {thread.process->id, thread.int_argument(0)};
  if (thread.number() == SYS_timerfd_gettime) return get_timer(simulation, thread, timer, 1);
  const int flags = thread.int_argument(1);
  if ((flags & ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET)) != 0) throw CallError{EINVAL};
  timer.wall_offset.reset();
  if ((flags & TFD_TIMER_CANCEL_ON_SET) != 0)
    timer.wall_offset = thread.host().clock.offset_of(timer.clock);
  if (timer.expirations > 0) set_ready(thread.call->file, timer, false);
  return set_timer(simulation, thread, timer);
}

/// Not open if the processes of `host` have closed all their descriptors of `timer`.
FileDescriptor file_of_timer(Simulation& simulation, const Host& host, Timer& timer) {
  if (const Process* const process = find_process(simulation, timer.file.first)) {
    FileDescriptor file = process->copy_of(timer.file.second);
    if (id_of_timer_file(file) == timer.id) return file;
  }
  for (const Process& process : simulation.processes) {
    if (process.host != &host || process.is_dead()) continue;
    for (const auto& [number, name] : process.files()) {
      timer.file = {process.id, number};
      if (FileDescriptor file = process.copy_of(number); id_of_timer_file(file) == timer.id)
        return file;
    }
  }
  return {};
}

void expire_file(Simulation& simulation, const Host& host, Timer& timer, std::uint64_t count) {
  const FileDescriptor file = file_of_timer(simulation, host, timer);
  if (!file.is_open()) return timer.due.reset();
  if (std::exchange(timer.expirations, timer.expirations + count) == 0)
    set_ready(file, timer, true);
}

void send_signal_of_timer(Simulation& simulation, Process& process, Timer& timer,
                          std::uint64_t count) {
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
  expect_signal(simulation, process, timer.signal, timer.thread == 0 ? process.id : 0);
}

/// Calls `expire` with each that is due and its count, and returns when the next one is.
template <class Expire>
Nanos fire(std::list<Timer>& timers, const HostClock& clock, Nanos now, const Expire& expire) {
  Nanos next = kForEver;
  for (Timer& timer : timers) {
    if (timer.due && clock.time_of(*timer.due) <= now) {
      const Nanos late = clock.read(timer.due->clock, now) - timer.due->reading;
      const Nanos count = timer.period == 0 ? 1 : late / timer.period + 1;
      timer.due->reading += count * timer.period;
      if (timer.period == 0) timer.due.reset();
      expire(timer, static_cast<std::uint64_t>(count));
    }
    if (timer.due) next = std::min(next, clock.time_of(*timer.due));
  }
  return next;
}

}  // namespace

Nanos fire_due_timers(Simulation& simulation) {
  Nanos next = kForEver;
  for (Process& process : simulation.processes) {
    const auto expire = [&](Timer& timer, std::uint64_t count) {
      send_signal_of_timer(simulation, process, timer, count);
    };
    next = std::min(next, fire(process.timers, process.host->clock, simulation.now(), expire));
  }
  for (auto& entry : simulation.hosts) {
    Host& host = entry.second;
    const auto expire = [&](Timer& timer, std::uint64_t count) {
      expire_file(simulation, host, timer, count);
    };
    next = std::min(next, fire(host.timer_files, host.clock, simulation.now(), expire));
    for (const Timer& timer : host.timer_files) {
      if (timer.due && timer.wall_offset && timer.wall_offset != host.clock.offset_of(timer.clock))
        simulation.deviate("TFD_TIMER_CANCEL_ON_SET is not simulated");
    }
  }
  return next;
}

std::uint64_t take_expirations(Thread& thread) {
  const FileDescriptor& file = thread.call->file;
  if (thread.host().timer_files.empty()) return 0;
  Timer* const timer = find_timer(*thread.process, TimerKind::kFile, id_of_timer_file(file));
  if (timer == nullptr || timer->expirations == 0) return 0;
  set_ready(file, *timer, false);
  return std::exchange(timer->expirations, 0);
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
