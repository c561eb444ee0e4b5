#pragma once

#include <chrono>
#include <cstdint>

#include "harness/result.h"
#include "harness/schedule/steady_runtime.h"

namespace causalcheck {

/// Which errors may pass: a server error or a lost connection always may.
enum class Retry : std::uint8_t { kServerErrors, kRefusalsToo };

/// For requests of set-up, clean-up and the final read, which are safe to repeat and no part of a
/// history: calls `request` until it succeeds, with pauses that double, for about a second.
/// Errors: the last one.
template <class Request>
auto with_retries(const Request& request, Retry which = Retry::kServerErrors) {
  constexpr std::chrono::milliseconds kLastPause{512};
  for (std::chrono::milliseconds pause{2};; pause *= 2) {
    auto answer = request();
    if (answer.has_value() || pause > kLastPause) return answer;
    const ErrorCode code = answer.error().code;
    const bool is_refusal = code == ErrorCode::kRejected && which == Retry::kRefusalsToo;
    if (code != ErrorCode::kConnectionLost && !is_refusal) return answer;
    SteadyRuntime clock;
    clock.sleep_until(clock.now() + pause);
  }
}

}  // namespace causalcheck
