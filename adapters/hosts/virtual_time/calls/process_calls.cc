// Ending, and waiting for a child or a semaphore.
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>

#include "adapters/hosts/virtual_time/calls/futex_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

/// SIGCHLD unparks it, even if that is ignored.
Next await_child(Thread& thread) {
  return is_interrupted(thread) ? answer_interrupted(thread) : Next::kPark;
}

Next on_wait4(Simulation& /*simulation*/, Thread& thread) {
  const Word options = thread.argument(2);
  const std::int64_t child = thread.run(SYS_wait4, {{2, options | WNOHANG}, {3, 0}});
  if (child > 0) thread.put(thread.argument(3), rusage{});
  return child != 0 || (options & WNOHANG) != 0 ? answer(thread, child) : await_child(thread);
}

Next on_waitid(Simulation& simulation, Thread& thread) {
  const Word options = thread.argument(3);
  siginfo_t child{};
  const Word place = simulation.page.lend(&child, sizeof child);
  const std::int64_t result = thread.run(SYS_waitid, {{2, place}, {3, options | WNOHANG}, {4, 0}});
  if (result != 0) return answer(thread, result);
  child = thread.get<siginfo_t>(place);
  if (child.si_pid == 0 && (options & WNOHANG) == 0) return await_child(thread);
  thread.put(thread.argument(2), child);
  thread.put(thread.argument(4), rusage{});
  return answer(thread, 0);
}

// Without its first thread, we could not reach the descriptors of a process. So that one stays
// until it is the last.
Next on_exit(Simulation& simulation, Thread& thread) {
  const auto is_sibling = [&thread](const Thread& other) {
    return other.process == thread.process && &other != &thread && !other.is_dead;
  };
  const bool stays =
      thread.id() == thread.process->id && std::ranges::any_of(simulation.threads, is_sibling);
  if (!stays) return Next::kResume;
  const Word none = 0;
  const Word place = simulation.page.lend(&none, sizeof none);
  if (thread.run(SYS_prctl, {{0, PR_GET_TID_ADDRESS}, {1, place}}) == 0) {
    thread.put(thread.get<Word>(place), 0);  // for pthread_join
    wake_changed_futexes(simulation, thread.host());
  }
  return Next::kPark;
}

// Nothing tells when a semaphore changes, so it is tried again and again.
Next on_semop(Simulation& simulation, Thread& thread) {
  constexpr Word kOperationsMax = 500;  // as in Linux
  if (thread.argument(2) > kOperationsMax) return Next::kResume;
  std::vector<sembuf> operations(thread.argument(2));
  thread.read(thread.argument(1), operations.data(), operations.size() * sizeof(sembuf));
  if (std::ranges::all_of(operations,
                          [](const sembuf& one) { return (one.sem_flg & IPC_NOWAIT) != 0; }))
    return Next::kResume;
  if (thread.number() == SYS_semtimedop)
    wait_at_most(simulation, thread, timespec_at(thread, thread.argument(3)));
  for (sembuf& one : operations) one.sem_flg |= IPC_NOWAIT;
  const Word place = simulation.page.lend(operations.data(), operations.size() * sizeof(sembuf));
  const std::int64_t result = thread.run(SYS_semop, {{1, place}});
  if (result == -EINVAL && thread.call->has_slept) throw CallError{EIDRM};
  if (result != -EAGAIN || is_due(simulation, thread)) return answer(thread, result);
  if (is_interrupted(thread)) throw CallError{EINTR};
  return unless_stopped(thread, back_off(simulation, thread));
}

Next on_count_of_waiters(Simulation& simulation, Thread& /*thread*/) {
  return run_unsimulated(simulation, "the count of those who wait for a semaphore");
}

Next run_as_it_is(Simulation& /*simulation*/, Thread& /*thread*/) { return Next::kResume; }

}  // namespace

TrappedCalls process_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_wait4, on_wait4},
          {SYS_waitid, on_waitid},
          {SYS_exit, on_exit},
          {SYS_semop, on_semop},
          {SYS_semtimedop, on_semop},
          {SYS_semctl, on_count_of_waiters, kFree, {{.argument = 2, .value = GETNCNT}}},
          {SYS_semctl, on_count_of_waiters, kFree, {{.argument = 2, .value = GETZCNT}}},
          // The scheduler has to know that these may end other threads. A search of PATH makes
          // several tries.
          {SYS_exit_group, run_as_it_is},
          {SYS_execve, run_as_it_is, kFree},
          {SYS_execveat, run_as_it_is, kFree}};
}

}  // namespace causalcheck::virtual_time
