// The library that is preloaded into each client. It takes the clocks and timed waits of the C
// library from the client's ClockPage.
//
// Allocators and other libraries call these functions before any constructor has run. So nothing
// here allocates, or needs the C++ runtime.
#undef _FORTIFY_SOURCE

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdarg>
#include <cstdlib>

#include "adapters/hosts/s3_endpoint/clock/clock_page.h"

namespace causalcheck::s3 {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
// No two readings are equal, even in microseconds, and a loop that waits for the clock ends.
constexpr std::int64_t kTimeOfReading = 1000;
// A wait beyond this, in the year 2200, is one without a limit.
constexpr std::int64_t kSecondsMax = 7'258'118'400;

template <auto* Function>
auto* next_of(const char* name) {
  static std::atomic<void*> found{nullptr};
  if (found == nullptr) found = ::dlsym(RTLD_NEXT, name);
  return reinterpret_cast<decltype(Function)>(found.load());
}
#define REAL(function) causalcheck::s3::next_of<&::function>(#function)

std::atomic<ClockPage*> mapped{nullptr};

/// Null outside a client.
ClockPage* page() {
  if (mapped != nullptr) return mapped;
  const char* const path = std::getenv(kClockPageVariable);
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return nullptr;
  void* const memory =
      ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (memory == MAP_FAILED) return nullptr;
  struct sigaction action {};
  action.sa_handler = [](int) {};
  action.sa_flags = SA_RESTART | SA_ONSTACK;
  ::sigaction(signal_of_timers(), &action, nullptr);
  return mapped = static_cast<ClockPage*>(memory);
}

// The program may clear its environment before it reads a clock.
[[gnu::constructor]] void map_page() { page(); }

bool is_virtual() { return page() != nullptr; }
bool is_wall(clockid_t clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE; }
bool is_virtual(clockid_t clock) {
  return is_virtual() && (is_wall(clock) || clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME ||
                          clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_MONOTONIC_COARSE);
}

std::atomic<std::int64_t>& counter_of(clockid_t clock) {
  ClockPage& clocks = *mapped;
  return is_wall(clock) ? clocks.wall : clocks.monotonic;
}
std::int64_t read_clock(clockid_t clock) { return counter_of(clock) += kTimeOfReading; }

timespec as_timespec(std::int64_t time) { return {time / kSecond, time % kSecond}; }
std::int64_t nanoseconds_of(const timespec& time) {
  return std::clamp<std::int64_t>(time.tv_sec, 0, kSecondsMax) * kSecond + time.tv_nsec;
}
std::int64_t left_until(clockid_t clock, const timespec& time) {
  return nanoseconds_of(time) - counter_of(clock);
}

/// Shows the endpoint that this thread waits for `time`, as long as this object lives.
class TimedWait {
 public:
  explicit TimedWait(std::int64_t time) : deadline_(page()->monotonic + time) {
    if (time <= 0) return;
    sigset_t signals{};
    ::sigemptyset(&signals);
    ::sigaddset(&signals, signal_of_timers());
    ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
    const pid_t thread = ::gettid();
    std::uint32_t index = 0;
    for (std::int32_t none = 0;
         !page()->sleepers[index].thread.compare_exchange_strong(none, thread); none = 0) {
      if (++index == page()->sleepers.size()) index = 0;
    }
    for (std::uint32_t used = page()->sleepers_used;
         used <= index && !page()->sleepers_used.compare_exchange_weak(used, index + 1);) {
    }
    slot_ = &page()->sleepers[index];
    slot_->limit = {kSecondsMax, 0};
    slot_->process = ::getpid();
    slot_->deadline = deadline_;
  }
  ~TimedWait() {
    if (slot_ == nullptr) return;
    slot_->deadline = 0;
    slot_->thread = 0;
  }
  TimedWait(const TimedWait&) = delete;
  TimedWait& operator=(const TimedWait&) = delete;

  /// The limit to pass on, whether it is taken as a point in time or as a length.
  [[nodiscard]] const timespec* limit() const { return slot_ == nullptr ? &past_ : &slot_->limit; }
  [[nodiscard]] int limit_ms() const { return slot_ == nullptr ? 0 : -1; }
  [[nodiscard]] std::int64_t left() const {
    return std::max<std::int64_t>(deadline_ - page()->monotonic, 0);
  }
  /// Whether a call has returned `result` because the endpoint has ended the wait.
  [[nodiscard]] bool has_ended(long result) const {
    return result < 0 && errno == EINTR && limit()->tv_sec == 0;
  }

 private:
  const std::int64_t deadline_;
  const timespec past_{};
  ClockPage::Sleeper* slot_ = nullptr;
};

/// Makes `call(wait, mask)`, which waits for descriptors. After its time it looks once more.
template <class Call>
int wait_for_descriptors(std::int64_t time, const sigset_t* given, Call call) {
  sigset_t mask{};
  if (given != nullptr) ::sigdelset(&(mask = *given), signal_of_timers());
  const TimedWait wait(time);
  const int result = call(wait, given == nullptr ? nullptr : &mask);
  return wait.has_ended(result) ? call(TimedWait(0), given) : result;
}

}  // namespace
}  // namespace causalcheck::s3

using causalcheck::s3::as_timespec;
using causalcheck::s3::is_virtual;
using causalcheck::s3::kSecond;
using causalcheck::s3::left_until;
using causalcheck::s3::nanoseconds_of;
using causalcheck::s3::read_clock;
using causalcheck::s3::TimedWait;
using causalcheck::s3::wait_for_descriptors;

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved.
extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (!is_virtual(clock)) return REAL(clock_gettime)(clock, time);
  *time = as_timespec(read_clock(clock));
  return 0;
}

int gettimeofday(timeval* time, void* zone) noexcept {
  if (!is_virtual()) return REAL(gettimeofday)(time, zone);
  const timespec now = as_timespec(read_clock(CLOCK_REALTIME));
  *time = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* copy) noexcept {
  if (!is_virtual()) return REAL(time)(copy);
  const time_t now = read_clock(CLOCK_REALTIME) / kSecond;
  return copy == nullptr ? now : *copy = now;
}

int timerfd_settime(int timer, int flags, const itimerspec* time, itimerspec* old) noexcept {
  if (is_virtual() && nanoseconds_of(time->it_value) != 0)
    causalcheck::s3::page()->has_kernel_timer = true;
  return REAL(timerfd_settime)(timer, flags, time, old);
}

int clock_nanosleep(clockid_t clock, int flags, const timespec* time, timespec* left) {
  if (!is_virtual(clock)) return REAL(clock_nanosleep)(clock, flags, time, left);
  const bool is_absolute = (flags & TIMER_ABSTIME) != 0;
  const TimedWait wait(is_absolute ? left_until(clock, *time) : nanoseconds_of(*time));
  const int result = REAL(nanosleep)(wait.limit(), nullptr);
  if (result == 0 || wait.has_ended(result)) return 0;
  if (left != nullptr && !is_absolute) *left = as_timespec(wait.left());
  return errno;
}

int nanosleep(const timespec* time, timespec* left) {
  const int error = clock_nanosleep(CLOCK_MONOTONIC, 0, time, left);
  if (error != 0) errno = error;
  return error == 0 ? 0 : -1;
}

int usleep(useconds_t microseconds) {
  const timespec time = as_timespec(std::int64_t{microseconds} * 1000);
  return nanosleep(&time, nullptr);
}

unsigned sleep(unsigned seconds) {
  timespec time{seconds, 0};
  return nanosleep(&time, &time) == 0 ? 0 : static_cast<unsigned>(time.tv_sec);
}

int ppoll(pollfd* all, nfds_t count, const timespec* time, const sigset_t* given) {
  if (!is_virtual() || time == nullptr) return REAL(ppoll)(all, count, time, given);
  return wait_for_descriptors(nanoseconds_of(*time), given,
                              [&](const TimedWait& wait, const sigset_t* mask) {
                                return REAL(ppoll)(all, count, wait.limit(), mask);
                              });
}

int poll(pollfd* all, nfds_t count, int ms) {
  const timespec time = as_timespec(std::int64_t{ms} * 1'000'000);
  return ppoll(all, count, ms < 0 ? nullptr : &time, nullptr);
}

// What a fortified program calls in place of poll.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
int __poll_chk(pollfd* all, nfds_t count, int ms, std::size_t /*bytes*/) {
  return poll(all, count, ms);
}

int pselect(int count, fd_set* reads, fd_set* writes, fd_set* errors, const timespec* time,
            const sigset_t* given) {
  if (!is_virtual() || time == nullptr)
    return REAL(pselect)(count, reads, writes, errors, time, given);
  return wait_for_descriptors(
      nanoseconds_of(*time), given, [&](const TimedWait& wait, const sigset_t* mask) {
        return REAL(pselect)(count, reads, writes, errors, wait.limit(), mask);
      });
}

int select(int count, fd_set* reads, fd_set* writes, fd_set* errors, timeval* left) {
  if (!is_virtual() || left == nullptr) return REAL(select)(count, reads, writes, errors, left);
  const timespec time{left->tv_sec, left->tv_usec * 1000};
  const int result = pselect(count, reads, writes, errors, &time, nullptr);
  if (result == 0) *left = {};
  return result;
}

int epoll_pwait(int set, epoll_event* events, int count, int ms, const sigset_t* given) {
  if (!is_virtual() || ms < 0) return REAL(epoll_pwait)(set, events, count, ms, given);
  return wait_for_descriptors(std::int64_t{ms} * 1'000'000, given,
                              [&](const TimedWait& wait, const sigset_t* mask) {
                                return REAL(epoll_pwait)(set, events, count, wait.limit_ms(), mask);
                              });
}

int epoll_wait(int set, epoll_event* events, int count, int ms) {
  return epoll_pwait(set, events, count, ms, nullptr);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* time) {
  if (!is_virtual()) return REAL(pthread_cond_clockwait)(condition, mutex, clock, time);
  const TimedWait wait(left_until(clock, *time));
  return REAL(pthread_cond_clockwait)(condition, mutex, clock, wait.limit());
}

// A condition does not show its clock, but no machine has been up for as long as 1970 is ago.
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* time) {
  const clockid_t clock = time->tv_sec > kSecond ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  return pthread_cond_clockwait(condition, mutex, clock, time);
}

int pthread_mutex_clocklock(pthread_mutex_t* mutex, clockid_t clock,
                            const timespec* time) noexcept {
  if (!is_virtual()) return REAL(pthread_mutex_clocklock)(mutex, clock, time);
  const TimedWait wait(left_until(clock, *time));
  return REAL(pthread_mutex_clocklock)(mutex, clock, wait.limit());
}

int pthread_mutex_timedlock(pthread_mutex_t* mutex, const timespec* time) noexcept {
  return pthread_mutex_clocklock(mutex, CLOCK_REALTIME, time);
}

int sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* time) {
  if (!is_virtual()) return REAL(sem_clockwait)(semaphore, clock, time);
  const TimedWait wait(left_until(clock, *time));
  const int result = REAL(sem_clockwait)(semaphore, clock, wait.limit());
  if (wait.has_ended(result)) errno = ETIMEDOUT;
  return result;
}

int sem_timedwait(sem_t* semaphore, const timespec* time) {
  return sem_clockwait(semaphore, CLOCK_REALTIME, time);
}

// Rust, Abseil and the C++ library make their timed waits on a futex by this function.
long syscall(long number, ...) noexcept {
  std::array<long, 6> words{};
  std::va_list list;
  va_start(list, number);
  for (long& word : words) word = va_arg(list, long);
  va_end(list);
  auto [address, operation, value, limit, fifth, sixth] = words;
  const long command = operation & FUTEX_CMD_MASK;
  if (number != SYS_futex || (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) ||
      limit == 0 || !is_virtual()) {
    return REAL(syscall)(number, address, operation, value, limit, fifth, sixth);
  }
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const timespec& time = *reinterpret_cast<const timespec*>(limit);
  const clockid_t clock =
      (operation & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  const TimedWait wait(command == FUTEX_WAIT ? nanoseconds_of(time) : left_until(clock, time));
  const long result = REAL(syscall)(number, address, operation, value, wait.limit(), fifth, sixth);
  if (wait.has_ended(result)) errno = ETIMEDOUT;
  return result;
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
