// Futexes. Any user of them has to expect a needless wake-up, so in doubt we wake too many.
#include "adapters/hosts/virtual_time/calls/futex_calls.h"

#include <linux/futex.h>
#include <sys/syscall.h>

#include <algorithm>
#include <climits>
#include <sstream>
#include <tuple>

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

/// The same for all addresses of one word of shared memory: a device, an inode and an offset.
std::tuple<std::string, Word, Word> place_of_word(const Thread& thread, Word address) {
  std::istringstream lines(proc_text(thread.proc_path("maps")));
  for (std::string line; std::getline(lines, line);) {
    Word begin = 0, end = 0, offset = 0, inode = 0;
    char dash = 0;
    std::string rights, device;
    std::istringstream(line) >> std::hex >> begin >> dash >> end >> rights >> offset >> device >>
        std::dec >> inode;
    if (begin <= address && address < end && rights.ends_with('s'))
      return {device, inode, offset + address - begin};
  }
  return {"", thread.process->id, address};
}

/// Up to `most` of those who wait at `address` for any of `bits`, the earliest first.
std::vector<Thread*> waiters_at(Simulation& simulation, const Thread& waker, Word address, int most,
                                std::uint32_t bits = FUTEX_BITSET_MATCH_ANY) {
  constexpr Word kOffsetInPage = 4095;
  const auto is_shared = [](const Thread& one) {
    return (one.int_argument(1) & FUTEX_PRIVATE_FLAG) == 0;
  };
  const auto is_certain = [&](const Thread& one) {
    return one.process == waker.process && one.call->futex->address == address;
  };
  std::vector<Thread*> waiters;
  for (Thread& other : simulation.threads) {
    if (!waits_for_futex(other) || (other.call->futex->bits & bits) == 0) continue;
    if (is_certain(other) ||
        (is_shared(waker) && is_shared(other) && &other.host() == &waker.host() &&
         (other.call->futex->address & kOffsetInPage) == (address & kOffsetInPage)))
      waiters.push_back(&other);
  }
  // Reading the mappings is slow, and needed only where a wrong waiter could take another's place.
  if (std::ssize(waiters) > most) {
    std::erase_if(waiters, [&](const Thread* one) {
      return !is_certain(*one) &&
             place_of_word(*one, one->call->futex->address) != place_of_word(waker, address);
    });
  }
  std::ranges::sort(waiters, {}, [](const Thread* one) { return one->call->futex->since; });
  waiters.resize(std::min(waiters.size(), static_cast<std::size_t>(most)));
  return waiters;
}

/// Returns how many it has woken. As on Linux, that may be one where `most` is less.
std::int64_t wake_futex(Simulation& simulation, const Thread& waker, Word address, int most,
                        std::uint32_t bits = FUTEX_BITSET_MATCH_ANY) {
  const std::vector<Thread*> waiters =
      waiters_at(simulation, waker, address, std::max(most, 1), bits);
  for (Thread* const waiter : waiters) wake(*waiter);
  return std::ssize(waiters);
}

Next requeue_futex(Simulation& simulation, Thread& thread) {
  const int woken = thread.int_argument(2);
  const int moved = thread.int_argument(3);
  if (woken < 0 || moved < 0) throw CallError{EINVAL};
  const std::vector<Thread*> waiters =
      waiters_at(simulation, thread, thread.argument(0), woken + std::min(moved, INT_MAX - woken));
  int count = 0;
  for (Thread* const waiter : waiters) {
    // We do not know where another process has the second word.
    if (count++ < woken || waiter->process != thread.process) {
      wake(*waiter);
    } else {
      waiter->call->futex->address = thread.argument(4);
      waiter->call->futex->value = thread.get<int>(thread.argument(4));
    }
  }
  return answer(thread, count);
}

/// Whether FUTEX_WAKE_OP wakes at its second word, which was `old`.
bool passes_comparison(std::uint32_t operation, int old) {
  const int operand = static_cast<int>(operation << 20U) >> 20;  // twelve bits, with their sign
  switch (operation >> 24U & 0xFU) {
    case FUTEX_OP_CMP_EQ:
      return old == operand;
    case FUTEX_OP_CMP_NE:
      return old != operand;
    case FUTEX_OP_CMP_LT:
      return old < operand;
    case FUTEX_OP_CMP_LE:
      return old <= operand;
    case FUTEX_OP_CMP_GT:
      return old > operand;
    default:
      return old >= operand;
  }
}

Next change_and_wake(Simulation& simulation, Thread& thread) {
  const int old = thread.get<int>(thread.argument(4));
  if (const std::int64_t changed = thread.run(SYS_futex); changed < 0)
    return answer(thread, changed);
  std::int64_t count = wake_futex(simulation, thread, thread.argument(0), thread.int_argument(2));
  if (passes_comparison(static_cast<std::uint32_t>(thread.argument(5)), old))
    count += wake_futex(simulation, thread, thread.argument(4), thread.int_argument(3));
  return answer(thread, count);
}

ClockKind clock_of_futex(const Thread& thread) {
  const int operation = thread.int_argument(1);
  return (operation & FUTEX_CLOCK_REALTIME) != 0 || (operation & FUTEX_CMD_MASK) == FUTEX_LOCK_PI
             ? ClockKind::kWall
             : ClockKind::kMonotonic;
}

Next wait_for_futex(Simulation& simulation, Thread& thread, bool is_absolute) {
  Call& call = *thread.call;
  if (!call.futex) {
    const std::optional<Nanos> time = timespec_at(thread, thread.argument(3));
    if (thread.get<int>(thread.argument(0)) != thread.int_argument(2)) throw CallError{EAGAIN};
    is_absolute ? wait_until(thread, clock_of_futex(thread), time)
                : wait_at_most(simulation, thread, time);
    call.futex = {thread.argument(0), thread.int_argument(2), ++simulation.serial};
    if (is_absolute) call.futex->bits = static_cast<std::uint32_t>(thread.argument(5));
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
  wait_until(thread, clock_of_futex(thread), timespec_at(thread, thread.argument(3)));
  if (is_due(simulation, thread)) throw CallError{ETIMEDOUT};
  if (is_interrupted(thread)) {  // it starts again after any handler
    thread.repeat_call();
    return Next::kResume;
  }
  thread.call->futex = {thread.argument(0), static_cast<int>(marked), ++simulation.serial};
  return Next::kPark;
}

Next on_futex(Simulation& simulation, Thread& thread) {
  constexpr int kLockWithClock = 13;  // FUTEX_LOCK_PI2, which some headers lack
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
      return requeue_futex(simulation, thread);
    case FUTEX_WAKE_BITSET:
      if (thread.int_argument(5) == 0) throw CallError{EINVAL};
      return answer(thread, wake_futex(simulation, thread, address, thread.int_argument(2),
                                       static_cast<std::uint32_t>(thread.argument(5))));
    case FUTEX_WAKE_OP:
      return change_and_wake(simulation, thread);
    case FUTEX_LOCK_PI:
    case kLockWithClock:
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

Next on_newer_futex(Simulation& simulation, Thread& thread) {
  return refuse_call(simulation, thread, "the second interface of futexes");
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

TrappedCalls futex_calls() {
  TrappedCalls calls{{SYS_futex, on_futex}};
  for (const long number : {kFutexWaitvCall, kFutexWakeCall, kFutexWaitCall, kFutexRequeueCall})
    calls.push_back({number, on_newer_futex, TrappedCall::Cost::kFree});
  return calls;
}

}  // namespace causalcheck::virtual_time
