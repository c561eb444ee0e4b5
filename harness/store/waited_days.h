#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>

#include "checker/invocation.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// The length of a `wait` of more than a day, and zero for any other call. In a simulation such a
/// wait is no call of the program, and has no deadline.
[[nodiscard]] inline Time days_waited_by(const Invocation& call) {
  if (call.verb != ApiVerb::kWait) return Time::zero();
  constexpr double kMillisecondsMax = 3e10;  // about a year, since the clock counts nanoseconds
  const std::chrono::milliseconds time(
      std::llround(std::clamp(call.arguments.at(0).number(), 0.0, kMillisecondsMax)));
  return time > std::chrono::days(1) ? time : Time::zero();
}

}  // namespace causalcheck
