// The function syscall, by which Rust, Abseil and the C++ library make their timed waits.

#include <linux/futex.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <array>
#include <cstdarg>
#include <cstddef>
#include <type_traits>
#include <utility>

#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

using namespace causalcheck::s3;

// The headers of glibc 2.34 lack it.
// NOLINTNEXTLINE(readability-redundant-declaration,readability-inconsistent-declaration-parameter-name)
extern "C" int epoll_pwait2(int set, epoll_event* events, int count, const timespec* time,
                            const sigset_t* given);

namespace {

using Words = std::array<long, 6>;

// These are newer than the headers that this builds with.
constexpr long kEpollWait2 = 441;
constexpr long kFutexWaitMany = 449;
constexpr long kFutexWait = 455;
constexpr long kFutexLockPi2 = 13;

template <class Value>
Value as(long word) {
  if constexpr (std::is_pointer_v<Value>) {
    return reinterpret_cast<Value>(word);  // NOLINT(performance-no-int-to-ptr)
  } else {
    return static_cast<Value>(word);
  }
}

long pass_on(long number, const Words& words) {
  return REAL(syscall)(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

/// Calls our replacement of the function that has the system call's parameters.
template <class Result, class... Parameters>
long call_with(const Words& words, Result (*function)(Parameters...)) {
  return [&]<std::size_t... Index>(std::index_sequence<Index...>) {
    return function(as<Parameters>(words[Index])...);
  }
  (std::index_sequence_for<Parameters...>());
}

/// A system call whose word at `place` is its limit.
struct Limited {
  long number;
  Words words;
  std::size_t place;

  long operator()(const timespec* limit) {
    words[place] = reinterpret_cast<long>(limit);
    return pass_on(number, words);
  }
  [[nodiscard]] long until(long clock) const {
    return wait_until(as<clockid_t>(clock), as<const timespec*>(words[place]), *this);
  }
  [[nodiscard]] long lasting(int timed_out) const {
    return wait_for(as<const timespec*>(words[place]), timed_out, *this);
  }
};

long futex(const Words& words) {
  const Limited call{SYS_futex, words, 3};
  switch (as<int>(words[1]) & FUTEX_CMD_MASK) {
    case FUTEX_WAIT:
      return call.lasting(ETIMEDOUT);
    case FUTEX_LOCK_PI:
      return call.until(CLOCK_REALTIME);
    case FUTEX_WAIT_BITSET:
    case FUTEX_WAIT_REQUEUE_PI:
    case kFutexLockPi2:
      return call.until((words[1] & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC);
    default:
      return pass_on(SYS_futex, words);
  }
}

long in_virtual_time(long number, Words words) {
  switch (number) {
    case SYS_futex:
      return futex(words);
    case kFutexWaitMany:
      return Limited{number, words, 3}.until(words[4]);
    case kFutexWait:
      return Limited{number, words, 4}.until(words[5]);
    case SYS_mq_timedsend:
    case SYS_mq_timedreceive:
      return Limited{number, words, 4}.until(CLOCK_REALTIME);
    case SYS_semtimedop:
      return Limited{number, words, 3}.lasting(EAGAIN);
    case SYS_rt_sigtimedwait:
      return Limited{number, words, 2}.lasting(EAGAIN);
    case SYS_clock_gettime:
      return call_with(words, clock_gettime);
    case SYS_gettimeofday:
      return call_with(words, gettimeofday);
    case SYS_nanosleep:
      return call_with(words, nanosleep);
    case SYS_clock_nanosleep:
      if (const long error = call_with(words, clock_nanosleep); error != 0) {
        errno = as<int>(error);
        return -1;
      }
      return 0;
    case SYS_ppoll:
      return call_with(words, ppoll);
    case SYS_pselect6:  // its last word leads to the address of the mask
      if (words[5] != 0) words[5] = *as<const long*>(words[5]);
      return call_with(words, pselect);
    case SYS_epoll_pwait:
      return call_with(words, epoll_pwait);
    case kEpollWait2:
      return call_with(words, epoll_pwait2);
    case SYS_timerfd_settime:
      return call_with(words, timerfd_settime);
    case SYS_setitimer:
      return call_with(words, setitimer);
    case SYS_timer_create:
      if (is_virtual(as<clockid_t>(words[0]))) report(KernelTimer::kPosixTimer);
      return pass_on(number, words);
#ifdef SYS_poll  // newer architectures have none of these
    case SYS_time:
      return call_with(words, time);
    case SYS_poll:
      return call_with(words, poll);
    case SYS_select:
      return call_with(words, select);
    case SYS_epoll_wait:
      return call_with(words, epoll_wait);
    case SYS_alarm:
      return call_with(words, alarm);
#endif
    default:
      return pass_on(number, words);
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" long syscall(long number, ...) noexcept {
  Words words{};
  std::va_list list;
  va_start(list, number);
  for (long& word : words) word = va_arg(list, long);
  va_end(list);
  return is_virtual() ? in_virtual_time(number, words) : pass_on(number, words);
}
