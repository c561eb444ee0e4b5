// Locks of files. Nothing tells when one becomes free, so it is tried again and again.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>

#include <algorithm>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

Next retry_lock(Simulation& simulation, Thread& thread, std::int64_t result) {
  if (result != -EAGAIN) return answer(thread, result);
  return is_interrupted(thread) ? answer_interrupted(thread) : back_off(simulation, thread);
}

Next on_flock(Simulation& simulation, Thread& thread) {
  if ((thread.argument(1) & LOCK_NB) != 0) return Next::kResume;
  return retry_lock(simulation, thread, thread.run(SYS_flock, {{1, thread.argument(1) | LOCK_NB}}));
}

/// The process that has the record for which `waiter` asks, or 0.
pid_t holder_of_record(Simulation& simulation, Thread& waiter) {
  const auto wanted = waiter.get<struct flock>(waiter.argument(2));
  const Word place = simulation.page.lend(&wanted, sizeof wanted);
  if (waiter.run(SYS_fcntl, {{1, F_GETLK}, {2, place}}) != 0) return 0;
  const auto held = waiter.get<struct flock>(place);
  return held.l_type == F_UNLCK ? 0 : held.l_pid;
}

bool would_deadlock(Simulation& simulation, Thread& thread) {
  constexpr int kWaitersMax = 10;  // Linux follows no longer chain
  pid_t holder = holder_of_record(simulation, thread);
  for (int i = 0; i < kWaitersMax && holder != thread.process->id; ++i) {
    const auto waiter = std::ranges::find_if(simulation.threads, [holder](const Thread& one) {
      return one.process->id == holder && one.call && one.call->has_slept &&
             one.number() == SYS_fcntl && one.int_argument(1) == F_SETLKW;
    });
    if (waiter == simulation.threads.end()) return false;
    holder = holder_of_record(simulation, *waiter);
  }
  return holder == thread.process->id;
}

Next on_record_lock(Simulation& simulation, Thread& thread) {
  const std::int64_t result = thread.run(SYS_fcntl, {{1, F_SETLK}});
  if (result == -EAGAIN && !thread.call->has_slept && would_deadlock(simulation, thread))
    return answer(thread, -EDEADLK);
  return retry_lock(simulation, thread, result);
}

Next on_lock_of_open_file(Simulation& simulation, Thread& thread) {
  return retry_lock(simulation, thread, thread.run(SYS_fcntl, {{1, F_OFD_SETLK}}));
}

}  // namespace

TrappedCalls lock_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_flock, on_flock},
          {SYS_fcntl, on_record_lock, kUsual, {{.argument = 1, .value = F_SETLKW}}},
          {SYS_fcntl, on_lock_of_open_file, kUsual, {{.argument = 1, .value = F_OFD_SETLKW}}}};
}

}  // namespace causalcheck::virtual_time
