#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Which errors may pass: a server error or a lost connection always may.
enum class Retry : std::uint8_t { kServerErrors, kRefusalsToo };

/// For requests of set-up, clean-up and the final read, which are safe to repeat and no part of a
/// history: calls `request` until it succeeds, for a second from its first failure.
/// Errors: the last one.
template <class Request>
auto with_retries(const Request& request, Retry which = Retry::kServerErrors) {
  SteadyRuntime clock;
  std::optional<RetryPauses> pauses;
  while (true) {
    auto answer = request();
    if (answer.has_value()) return answer;
    const ErrorCode code = answer.error().code;
    const bool is_refusal = code == ErrorCode::kRejected && which == Retry::kRefusalsToo;
    if (code != ErrorCode::kConnectionLost && !is_refusal) return answer;
    if (!pauses) pauses.emplace(clock, std::chrono::seconds(1));
    if (!pauses->pause()) return answer;
  }
}

}  // namespace causalcheck
