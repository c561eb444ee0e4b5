#pragma once

#include <array>
#include <atomic>
#include <csignal>
#include <cstdint>

namespace causalcheck::s3 {

/// The variable with the path from which a client maps its ClockPage.
inline constexpr const char* kClockPageVariable = "CAUSALCHECK_S3_CLOCK";

/// Ends a thread's timed wait. Programs take real-time signals from the lower end.
inline int signal_of_timers() { return SIGRTMAX - 2; }

/// What follows the real clock in any case.
enum class KernelTimer : std::uint8_t { kNone, kTimerfd, kPosixTimer, kAlarm };

/// The memory that the endpoint shares with the processes of one client. Times are nanoseconds.
struct ClockPage {
  /// A thread in a timed wait, which it makes without a time limit. To end it, the endpoint zeroes
  /// `limit` and sends the signal: the C library reads its limit again after an interruption.
  struct Sleeper {
    std::atomic<std::int32_t> thread;  // 0: the slot is free
    std::atomic<std::int32_t> process;
    std::atomic<std::int64_t> deadline;  // on the monotonic clock; 0 while the slot is being filled
    timespec limit;
  };

  std::atomic<std::int64_t> monotonic;
  std::atomic<std::int64_t> wall;
  std::atomic<KernelTimer> kernel_timer;  // the last that it has set
  std::atomic<bool> has_socket_timeouts;
  std::atomic<std::uint32_t> sleepers_used;
  std::array<Sleeper, 4096> sleepers;
};

}  // namespace causalcheck::s3
