#include "adapters/support/http/throttling.h"

#include <algorithm>
#include <optional>

#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {
namespace {

// A drain has no deadline, and a server that always throttles must not hold it up for ever.
constexpr Time kThrottledAtMost = std::chrono::seconds(30);
constexpr Time kFirstPause = std::chrono::milliseconds(20);
constexpr Time kOnlyPause = std::chrono::milliseconds(200);

// Whether the request came to nothing, for a reason other than a condition of its own.
bool came_to_nothing(const Result<HttpAnswer>& answer) {
  if (answer.has_error()) return outcome_of(answer.error().code) == Outcome::kFail;
  const int status = answer->status;
  return status >= 300 && status != 304 && status != 404 && status != 409 && status != 412;
}

}  // namespace

Result<HttpAnswer> send_with_backoff(HttpOrigin& origin, const HttpRequest& request,
                                     std::chrono::nanoseconds limit,
                                     const std::function<Throttled(const HttpAnswer&)>& judge) {
  SteadyRuntime clock;
  const Time budget = std::min<Time>(limit, kThrottledAtMost);
  RetryPauses pauses(clock, budget);
  std::optional<HttpAnswer> uncertain;
  Result<HttpAnswer> answer = origin.send(request, limit);
  while (answer.has_value()) {
    const Throttled how = judge(*answer);
    if (how == Throttled::kNo) break;
    if (how != Throttled::kRefused) uncertain = *answer;
    const Time least = how == Throttled::kOnce ? kOnlyPause : kFirstPause;
    const bool paused = pauses.pause(std::max<Time>(least, answer->retry_after));
    if (!paused || how == Throttled::kOnce || clock.now() >= budget) break;
    answer = origin.send(request, limit - clock.now());
  }
  if (uncertain && came_to_nothing(answer)) return *uncertain;
  return answer;
}

}  // namespace causalcheck
