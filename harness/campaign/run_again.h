#pragma once

#include <algorithm>
#include <cstdint>

#include "harness/campaign/artifacts.h"
#include "harness/run/run.h"

namespace causalcheck {

/// How often a recorded run is made again: once where it comes out the same each time.
[[nodiscard]] inline std::uint32_t times_again(const Runner& runner) {
  return runner.declared().execution == Execution::kThreads ? kReplaysOnThreads : 1;
}

/// The same for `plan`, which may ask for more.
[[nodiscard]] inline std::uint32_t times_again(const Runner& runner, const Plan& plan) {
  return runner.declared().execution == Execution::kThreads
             ? std::max(kReplaysOnThreads, plan.tries)
             : 1;
}

/// One more run of `plan`. On threads with the calls of `recorded` in their order, where there is a
/// whole history of it; else null.
[[nodiscard]] inline RunResult run_again(Runner& runner, const Plan& plan,
                                         const History* recorded) {
  const bool in_order = recorded != nullptr && runner.declared().execution == Execution::kThreads;
  return in_order ? runner.replay(plan, *recorded) : runner.run(plan);
}

}  // namespace causalcheck
