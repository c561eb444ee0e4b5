#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "checker/verdict.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/replay/watched_runner.h"
#include "harness/formats/history/history_file.h"
#include "harness/shrink/shrink.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// A run on threads that broke, and how often its calls break something again in their order.
struct SteadyRun {
  Plan plan{};
  HistoryFile history{};
  Report report{};
  Replays replays{};
  [[nodiscard]] std::uint64_t events() const {
    return report.counts.publishes + report.counts.observes;
  }
  /// Nine times out of ten.
  [[nodiscard]] bool is_steady() const {
    return replays.tries > 0 && replays.fails * 10 >= replays.tries * 9;
  }
};

/// How long the search of make_steady may take, and how many runs.
struct SteadyLimits {
  std::chrono::nanoseconds time{};
  std::uint64_t runs = 0;
  const std::atomic<bool>* stop = nullptr;  // may be null
  ShrinkMatch match = ShrinkMatch::kAnyBroken;
  std::function<void(std::uint64_t runs)> progress{};  // after each run
};

/// Shrinks the first of `runs` that breaks again as a script, and adds delays if they make it break
/// more often. If none does, the first is returned as it is. What is returned broke in class
/// `kind`. REQUIRES: `runs` is not empty, and each of them did.
[[nodiscard]] SteadyRun make_steady(WatchedRunner& runner, const std::vector<SteadyRun>& runs,
                                    const std::string& kind, const SteadyLimits& limits);

}  // namespace causalcheck
