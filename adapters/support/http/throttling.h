#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "adapters/support/http/http_origin.h"

namespace causalcheck {

inline constexpr int kTooManyRequests = 429;

/// Whether an answer asks the client to slow down, and what may follow.
enum class Throttled : std::uint8_t {
  kNo,
  kRefused,     // the request certainly had no effect
  kRepeatable,  // it may have had an effect, and a second copy does no harm
  kOnce,        // it may have had an effect, and must not be sent again
};

/// Sends `request`. While `judge` says that the server throttles it, pauses and sends it again, all
/// within `limit`. The pauses double, and last at least as long as Retry-After asks. After kOnce
/// there is one pause and no second request.
///
/// Returns the last answer. If that says that nothing happened, but an earlier copy may have had an
/// effect, it returns the answer to that copy. Errors: as HttpOrigin::send.
[[nodiscard]] Result<HttpAnswer> send_with_backoff(
    HttpOrigin& origin, const HttpRequest& request, std::chrono::nanoseconds limit,
    const std::function<Throttled(const HttpAnswer&)>& judge);

}  // namespace causalcheck
