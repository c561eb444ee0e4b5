// The functions that wait for several descriptors.

#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>

#include <algorithm>
#include <climits>
#include <csignal>

#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

using namespace causalcheck::s3;

namespace {

/// Makes `call(wait, mask)`. After its time it looks once more.
template <class Call>
int wait_for_descriptors(std::int64_t time, const sigset_t* given, Call call) {
  sigset_t mask{};
  if (given != nullptr) ::sigdelset(&(mask = *given), signal_of_timers());
  const TimedWait wait(time);
  const int result = call(wait, given == nullptr ? nullptr : &mask);
  return wait.has_ended(result) ? call(TimedWait(0), given) : result;
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" {

int ppoll(pollfd* all, nfds_t count, const timespec* time, const sigset_t* given) {
  if (!is_virtual() || !is_limit(time)) return REAL(ppoll)(all, count, time, given);
  return wait_for_descriptors(nanoseconds_of(*time), given,
                              [&](const TimedWait& wait, const sigset_t* mask) {
                                return REAL(ppoll)(all, count, wait.limit(), mask);
                              });
}

int poll(pollfd* all, nfds_t count, int ms) {
  const timespec time = as_timespec(ms * kMillisecond);
  return ppoll(all, count, ms < 0 ? nullptr : &time, nullptr);
}

// A fortified program calls these two instead.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
int __poll_chk(pollfd* all, nfds_t count, int ms, std::size_t /*bytes*/) {
  return poll(all, count, ms);
}

int __ppoll_chk(pollfd* all, nfds_t count, const timespec* time, const sigset_t* given,
                std::size_t /*bytes*/) {
  return ppoll(all, count, time, given);
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

int pselect(int count, fd_set* reads, fd_set* writes, fd_set* errors, const timespec* time,
            const sigset_t* given) {
  if (!is_virtual() || !is_limit(time))
    return REAL(pselect)(count, reads, writes, errors, time, given);
  return wait_for_descriptors(
      nanoseconds_of(*time), given, [&](const TimedWait& wait, const sigset_t* mask) {
        return REAL(pselect)(count, reads, writes, errors, wait.limit(), mask);
      });
}

int select(int count, fd_set* reads, fd_set* writes, fd_set* errors, timeval* left) {
  if (!is_virtual() || left == nullptr || left->tv_sec < 0 || left->tv_usec < 0)
    return REAL(select)(count, reads, writes, errors, left);
  const std::int64_t time = nanoseconds_of({left->tv_sec, left->tv_usec * kMicrosecond});
  return wait_for_descriptors(time, nullptr, [&](const TimedWait& wait, const sigset_t* mask) {
    const int result = REAL(pselect)(count, reads, writes, errors, wait.limit(), mask);
    *left = as_timeval(wait.left());
    return result;
  });
}

int epoll_pwait(int set, epoll_event* events, int count, int ms, const sigset_t* given) {
  if (!is_virtual() || ms < 0) return REAL(epoll_pwait)(set, events, count, ms, given);
  return wait_for_descriptors(
      ms * kMillisecond, given, [&](const TimedWait& wait, const sigset_t* mask) {
        return REAL(epoll_pwait)(set, events, count, wait.is_over() ? 0 : -1, mask);
      });
}

int epoll_wait(int set, epoll_event* events, int count, int ms) {
  return epoll_pwait(set, events, count, ms, nullptr);
}

int epoll_pwait2(int set, epoll_event* events, int count, const timespec* time,
                 const sigset_t* given) {
  const std::int64_t ms =
      time == nullptr ? -1 : (nanoseconds_of(*time) + kMillisecond - 1) / kMillisecond;
  return epoll_pwait(set, events, count, static_cast<int>(std::min<std::int64_t>(ms, INT_MAX)),
                     given);
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
