#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "adapters/hosts/virtual_time/simulation.h"

// What becomes of each system call. The first row that fits decides, and a call without one runs as
// a deviation. A call that would block does not run. Its thread is parked, and the call is
// attempted again whenever something may have changed.
namespace causalcheck::virtual_time {

// These are newer than some headers.
inline constexpr long kOpenat2Call = 437;
inline constexpr long kEpollPwait2Call = 441;
inline constexpr long kFutexWaitvCall = 449;
inline constexpr long kFchmodat2Call = 452;
inline constexpr long kMapShadowStackCall = 453;
inline constexpr long kFutexWakeCall = 454;
inline constexpr long kFutexWaitCall = 455;
inline constexpr long kFutexRequeueCall = 456;
inline constexpr long kSealMappingCall = 462;

/// How an attempt ends.
enum class Next : std::uint8_t {
  kResume,  // the call has its result, or else it runs as it is
  kPark,
  kSleep,  // until Thread::asleep_until
};

struct TrappedCall {
  enum class Cost : std::uint8_t {
    kFree,  // it concerns no other thread, and so takes no time and ends no turn
    kUsual,
    kIdle,    // as usual, but a loop of these alone gets slower and slower
    kRead,    // its first argument goes into Call::file; free if that is a regular file
    kOnFile,  // as usual, with Call::file
  };
  /// The row fits only if the masked low half of an argument is `value`, or only if it is not.
  struct Condition {
    unsigned argument = 0;
    std::uint32_t value = 0;
    bool is_equal = true;
    std::uint32_t mask = UINT32_MAX;
  };

  long number = 0;
  /// It may throw CallError. Without one, the call is not trapped.
  Next (*attempt)(Simulation&, Thread&) = nullptr;
  Cost cost = Cost::kUsual;
  std::optional<Condition> condition{};
};
using TrappedCalls = std::vector<TrappedCall>;

// Each is in the file of its name.
[[nodiscard]] TrappedCalls control_calls();
[[nodiscard]] TrappedCalls file_calls();
[[nodiscard]] TrappedCalls file_time_calls();
[[nodiscard]] TrappedCalls futex_calls();
[[nodiscard]] TrappedCalls lock_calls();
[[nodiscard]] TrappedCalls machine_calls();
[[nodiscard]] TrappedCalls other_calls();
[[nodiscard]] TrappedCalls poll_calls();
[[nodiscard]] TrappedCalls process_calls();
[[nodiscard]] TrappedCalls request_calls();
[[nodiscard]] TrappedCalls signal_calls();
[[nodiscard]] TrappedCalls socket_calls();
[[nodiscard]] TrappedCalls socket_option_calls();
[[nodiscard]] TrappedCalls time_calls();
[[nodiscard]] TrappedCalls timer_calls();
[[nodiscard]] TrappedCalls transfer_calls();
[[nodiscard]] TrappedCalls watcher_calls();

/// Traps them for this thread and its descendants. False, with errno set, if that fails.
[[nodiscard]] bool install_call_filter();

/// `thread` has stopped before a call. False if that is free.
[[nodiscard]] bool begin_call(Thread& thread);

[[nodiscard]] Next attempt_call(Simulation& simulation, Thread& thread);

}  // namespace causalcheck::virtual_time
