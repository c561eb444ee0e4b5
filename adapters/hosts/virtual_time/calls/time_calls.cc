// Reading the clock, where the vDSO does not, and sleeping.
#include <sys/syscall.h>
#include <sys/time.h>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

Next on_clock_gettime(Simulation& simulation, Thread& thread) {
  const std::optional<ClockKind> clock = kind_of_clock(thread.int_argument(0));
  if (!clock) throw CallError{EINVAL};
  const timespec time = to_timespec(simulation.read_clock(thread, *clock));
  thread.write(thread.argument(1), &time, sizeof time);
  return answer(thread, 0);
}

Next on_gettimeofday(Simulation& simulation, Thread& thread) {
  const Nanos time = simulation.read_clock(thread, ClockKind::kWall);
  thread.put(thread.argument(0), timeval{time / kSecond, time % kSecond / kMicrosecond});
  const struct timezone utc {};
  thread.put(thread.argument(1), utc);
  return answer(thread, 0);
}

Next on_time(Simulation& simulation, Thread& thread) {
  const time_t seconds = simulation.read_clock(thread, ClockKind::kWall) / kSecond;
  thread.put(thread.argument(0), seconds);
  return answer(thread, seconds);
}

/// `rest` is where the time that is left goes.
Next sleep_to_deadline(Simulation& simulation, Thread& thread, Word rest) {
  if (is_due(simulation, thread)) return answer(thread, 0);
  if (!is_interrupted(thread)) return Next::kPark;
  thread.put(rest, to_timespec(time_left(simulation, thread)));
  return answer(thread, -EINTR);
}

Next on_nanosleep(Simulation& simulation, Thread& thread) {
  if (thread.argument(0) == 0) throw CallError{EFAULT};
  wait_at_most(simulation, thread, timespec_at(thread, thread.argument(0)));
  return sleep_to_deadline(simulation, thread, thread.argument(1));
}

Next on_clock_nanosleep(Simulation& simulation, Thread& thread) {
  const std::optional<ClockKind> clock = kind_of_clock(thread.int_argument(0));
  if (!clock) throw CallError{EINVAL};
  if (thread.argument(2) == 0) throw CallError{EFAULT};
  const std::optional<Nanos> time = timespec_at(thread, thread.argument(2));
  if (*clock == ClockKind::kProcessor)
    simulation.deviate("a sleep by processor time is not simulated", Harm::kFailure);
  const bool is_absolute = (thread.int_argument(1) & TIMER_ABSTIME) != 0;
  is_absolute ? wait_until(thread, *clock, time) : wait_at_most(simulation, thread, time);
  return sleep_to_deadline(simulation, thread, is_absolute ? 0 : thread.argument(3));
}

Next on_sched_yield(Simulation& simulation, Thread& thread) {
  return thread.call->has_slept ? answer(thread, 0) : back_off(simulation, thread);
}

Next on_adjtimex(Simulation& simulation, Thread& thread) {
  return refuse_call(simulation, thread, "adjtimex", Harm::kFailure);
}

}  // namespace

TrappedCalls time_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_nanosleep, on_nanosleep},
          {SYS_clock_nanosleep, on_clock_nanosleep},
          {SYS_sched_yield, on_sched_yield, kIdle},
          {SYS_clock_gettime, on_clock_gettime, kIdle},
          {SYS_gettimeofday, on_gettimeofday, kIdle},
          {SYS_time, on_time, kIdle},
          {SYS_adjtimex, on_adjtimex},
          {SYS_clock_adjtime, on_adjtimex}};
}

}  // namespace causalcheck::virtual_time
