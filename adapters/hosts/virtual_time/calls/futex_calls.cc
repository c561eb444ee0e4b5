// Futexes. Any user of them has to expect a needless wake-up, so in doubt we wake too many.
#include "adapters/hosts/virtual_time/calls/futex_calls.h"

#include <linux/futex.h>
#include <sys/syscall.h>

#include <algorithm>
#include <climits>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

bool waits_for_futex(const Thread& thread) {
  return thread.call && thread.call->futex && !thread.call->futex->is_woken;
}

void wake(Thread& thread) {
  thread.call->futex->is_woken = true;
  thread.unpark();
}

/// Wakes up to `most` of those who wait at `address`, the earliest first, and returns their number.
int wake_futex(Simulation& simulation, const Thread& waker, Word address, int most) {
  constexpr Word kOffsetInPage = 4095;
  const bool is_shared = (waker.int_argument(1) & FUTEX_PRIVATE_FLAG) == 0;
  std::vector<Thread*> waiters;
  int woken = 0;
  for (Thread& other : simulation.threads) {
    if (!waits_for_futex(other)) continue;
    const Word awaited = other.call->futex->address;
    if (other.process == waker.process && awaited == address) {
      waiters.push_back(&other);
    } else if (is_shared && &other.host() == &waker.host() &&
               (other.int_argument(1) & FUTEX_PRIVATE_FLAG) == 0 &&
               (awaited & kOffsetInPage) == (address & kOffsetInPage)) {
      wake(other);  // it may have mapped the same memory
      ++woken;
    }
  }
  std::ranges::sort(waiters, {}, [](const Thread* one) { return one->call->futex->since; });
  waiters.resize(std::min(waiters.size(), static_cast<std::size_t>(std::max(most, 1))));
  for (Thread* const waiter : waiters) wake(*waiter);
  return std::min(woken + static_cast<int>(waiters.size()), std::max(most, 1));
}

Next wait_for_futex(Simulation& simulation, Thread& thread, bool is_absolute) {
  Call& call = *thread.call;
  if (!call.futex) {
    const std::optional<Nanos> time = timespec_at(thread, thread.argument(3));
    if (thread.get<int>(thread.argument(0)) != thread.int_argument(2)) throw CallError{EAGAIN};
    const bool is_of_wall = (thread.int_argument(1) & FUTEX_CLOCK_REALTIME) != 0;
    is_absolute ? wait_until(thread, is_of_wall ? ClockKind::kWall : ClockKind::kMonotonic, time)
                : wait_at_most(simulation, thread, time);
    call.futex = {thread.argument(0), thread.int_argument(2), ++simulation.serial};
  }
  if (call.futex->is_woken) return answer(thread, 0);
  if (is_due(simulation, thread)) throw CallError{ETIMEDOUT};
  if (!is_interrupted(thread)) return Next::kPark;
  return thread.argument(3) != 0 ? answer(thread, -EINTR) : answer_interrupted(thread);
}

// A mutex with priority inheritance holds the id of its owner, and the kernel takes and frees it.
Next lock_futex(Simulation& simulation, Thread& thread, bool may_wait) {
  const auto word = thread.get<std::uint32_t>(thread.argument(0));
  const auto self = static_cast<std::uint32_t>(thread.id());
  if ((word & FUTEX_TID_MASK) == self) throw CallError{EDEADLK};
  const bool is_free = (word & FUTEX_TID_MASK) == 0;
  if (!is_free && !may_wait) throw CallError{EAGAIN};
  const std::uint32_t marked = word | FUTEX_WAITERS | (is_free ? self : 0);
  thread.put(thread.argument(0), marked);
  if (is_free) return answer(thread, 0);
  wait_until(thread, ClockKind::kWall, timespec_at(thread, thread.argument(3)));
  if (is_due(simulation, thread)) throw CallError{ETIMEDOUT};
  thread.call->futex = {thread.argument(0), static_cast<int>(marked), ++simulation.serial};
  return Next::kPark;
}

Next on_futex(Simulation& simulation, Thread& thread) {
  const Word address = thread.argument(0);
  if (address % sizeof(int) != 0) throw CallError{EINVAL};
  switch (thread.int_argument(1) & FUTEX_CMD_MASK) {
    case FUTEX_WAIT:
      return wait_for_futex(simulation, thread, false);
    case FUTEX_WAIT_BITSET:
      if (thread.int_argument(5) == 0) throw CallError{EINVAL};
      return wait_for_futex(simulation, thread, true);
    case FUTEX_WAKE:
      return answer(thread, wake_futex(simulation, thread, address, thread.int_argument(2)));
    case FUTEX_CMP_REQUEUE:
      if (thread.get<int>(address) != thread.int_argument(5)) throw CallError{EAGAIN};
      [[fallthrough]];
    case FUTEX_REQUEUE:
    case FUTEX_WAKE_BITSET:
      return answer(thread, wake_futex(simulation, thread, address, INT_MAX));
    case FUTEX_WAKE_OP: {
      const std::int64_t changed = thread.run(SYS_futex);  // the second word
      if (changed < 0) return answer(thread, changed);
      const int first = wake_futex(simulation, thread, address, INT_MAX);
      return answer(thread, first + wake_futex(simulation, thread, thread.argument(4), INT_MAX));
    }
    case FUTEX_LOCK_PI:
      return lock_futex(simulation, thread, true);
    case FUTEX_TRYLOCK_PI:
      return lock_futex(simulation, thread, false);
    case FUTEX_UNLOCK_PI:
      if ((thread.get<int>(address) & FUTEX_TID_MASK) != thread.id()) throw CallError{EPERM};
      thread.put(address, 0);
      wake_futex(simulation, thread, address, INT_MAX);
      return answer(thread, 0);
    default:
      return refuse_call(simulation, thread, "an operation of futex");
  }
}

}  // namespace

void wake_changed_futexes(Simulation& simulation, const Host& host) {
  for (Thread& thread : simulation.threads) {
    if (&thread.host() != &host || !waits_for_futex(thread) ||
        (thread.int_argument(1) & FUTEX_PRIVATE_FLAG) != 0)
      continue;
    int value = 0;
    static_cast<void>(thread.read_some(thread.call->futex->address, &value, sizeof value));
    if (value != thread.call->futex->value) wake(thread);
  }
}

TrappedCalls futex_calls() { return {{SYS_futex, on_futex}}; }

}  // namespace causalcheck::virtual_time
