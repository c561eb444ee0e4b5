#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "harness/run/run.h"
#include "harness/store/simulated.h"

namespace causalcheck {

/// How a run fared that was made again several times, as on threads.
struct Replays {
  std::uint32_t fails = 0;  // in the same way, of `tries`
  std::uint32_t tries = 0;
  /// More often than not: then it is the run to look at first. On threads one that failed once by
  /// chance need not fail again.
  [[nodiscard]] bool reliable() const { return fails * 2 > tries; }
  /// How many tries miss such a failure once in a hundred times. 1 where it always comes back, or
  /// never did.
  [[nodiscard]] std::uint32_t enough_tries() const;
  /// "failed again in 3 of 10 replays"; empty when it failed in all of them.
  [[nodiscard]] std::string doubt() const;
};

/// How often a run on threads is made again: what the machine does not make twice gets so many
/// chances.
inline constexpr std::uint32_t kReplaysOnThreads = 10;

/// How often a recorded run is made again: once where it comes out the same each time.
[[nodiscard]] inline std::uint32_t times_again(const Runner& runner) {
  const Simulated* const simulation = runner.simulation();
  const bool varies =
      (runner.declared().execution == Execution::kThreads && !runner.has_seeded_threads()) ||
      (simulation != nullptr && simulation->traits().has_real_processes);
  return varies ? kReplaysOnThreads : 1;
}

/// The same for `plan`, which may ask for more.
[[nodiscard]] inline std::uint32_t times_again(const Runner& runner, const Plan& plan) {
  return times_again(runner) > 1 ? std::max(kReplaysOnThreads, plan.tries) : 1;
}

/// One more run of `plan`. On threads with the calls of `recorded` in their order, where there is a
/// whole history of it; else null.
[[nodiscard]] inline RunResult run_again(Runner& runner, const Plan& plan,
                                         const History* recorded) {
  const bool in_order = recorded != nullptr && runner.declared().execution == Execution::kThreads;
  return in_order ? runner.replay(plan, *recorded) : runner.run(plan);
}

}  // namespace causalcheck
