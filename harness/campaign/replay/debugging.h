#pragma once

#include <chrono>

#include "harness/run/run.h"

namespace causalcheck {

inline constexpr std::chrono::hours kTimeAtBreakpoint{24};

/// Whether a debugger is attached to this process.
[[nodiscard]] bool has_tracer();

/// `limits` for a store that may stand at a breakpoint. Virtual time stands still there, and its
/// timeouts are part of the run.
[[nodiscard]] inline RunLimits without_timeouts(RunLimits limits, Execution execution) {
  if (execution != Execution::kThreads) return limits;
  limits.call_timeout = kTimeAtBreakpoint;
  limits.stall_timeout.reset();
  return limits;
}

}  // namespace causalcheck
