#pragma once

// This folder is the library that is preloaded into each client. It takes the clocks and timed
// waits of the C library from the client's ClockPage, and reports the timers that it cannot move.
//
// Allocators and other libraries call these functions before any constructor has run. So nothing
// here allocates, or needs the C++ runtime.

#include <dlfcn.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <ctime>

#include "adapters/hosts/s3_endpoint/clock/clock_page.h"

/// The function that this library has replaced.
#define REAL(function) causalcheck::s3::next_of<&::function>(#function)

#pragma GCC visibility push(hidden)
namespace causalcheck::s3 {

inline constexpr std::int64_t kSecond = 1'000'000'000;
inline constexpr std::int64_t kMillisecond = 1'000'000;
inline constexpr std::int64_t kMicrosecond = 1000;

template <auto* Function>
auto* next_of(const char* name) {
  static std::atomic<void*> found{nullptr};
  if (found == nullptr) found = ::dlsym(RTLD_NEXT, name);
  return reinterpret_cast<decltype(Function)>(found.load());
}

/// Null outside a client.
ClockPage* page();
inline bool is_virtual() { return page() != nullptr; }
/// Clocks of processor time are not.
bool is_virtual(clockid_t clock);

inline void report(KernelTimer timer) {
  if (is_virtual()) page()->kernel_timer = timer;
}

/// These take a virtual clock.
std::int64_t read_clock(clockid_t clock);
std::int64_t left_until(clockid_t clock, const timespec& time);

inline timespec as_timespec(std::int64_t time) { return {time / kSecond, time % kSecond}; }
inline timeval as_timeval(std::int64_t time) {
  return {time / kSecond, time % kSecond / kMicrosecond};
}
std::int64_t nanoseconds_of(const timespec& time);
/// False for a wait without a limit, and for a limit that the C library is to reject.
inline bool is_limit(const timespec* time) {
  return time != nullptr && time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < kSecond;
}

/// Shows the endpoint that this thread waits for `time`, as long as this object lives.
class TimedWait {
 public:
  explicit TimedWait(std::int64_t time);
  ~TimedWait();
  TimedWait(const TimedWait&) = delete;
  TimedWait& operator=(const TimedWait&) = delete;

  /// The limit to pass on, whether it is taken as a point in time or as a length.
  [[nodiscard]] const timespec* limit() const { return slot_ == nullptr ? &past_ : &slot_->limit; }
  [[nodiscard]] bool is_over() const { return limit()->tv_sec == 0; }
  [[nodiscard]] std::int64_t left() const;
  /// Whether a call has returned `result` because the endpoint has ended the wait.
  [[nodiscard]] bool has_ended(long result) const {
    return result < 0 && errno == EINTR && is_over();
  }

 private:
  const std::int64_t deadline_;
  const std::int64_t wall_deadline_;
  const timespec past_{};
  ClockPage::Sleeper* slot_ = nullptr;
};

/// Makes `call(limit)` wait for `time`. If that ends it with EINTR, errno becomes `timed_out`.
template <class Call>
auto wait_for(std::int64_t time, int timed_out, Call call) {
  const TimedWait wait(time);
  const auto result = call(wait.limit());
  if (wait.has_ended(result)) errno = timed_out;
  return result;
}

/// The same for a call whose limit is a length.
template <class Call>
auto wait_for(const timespec* time, int timed_out, Call call) {
  if (!is_virtual() || !is_limit(time)) return call(time);
  return wait_for(nanoseconds_of(*time), timed_out, call);
}

/// The same for a call whose limit is a moment on `clock`.
template <class Call>
auto wait_until(clockid_t clock, const timespec* time, Call call) {
  if (!is_virtual(clock) || !is_limit(time)) return call(time);
  return wait_for(left_until(clock, *time), ETIMEDOUT, call);
}

}  // namespace causalcheck::s3
#pragma GCC visibility pop
