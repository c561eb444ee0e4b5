#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>

#include "harness/support/machine_limits.h"

namespace causalcheck::cli {

/// Says how many jobs the machine can bear, by the processor time and the memory that those so far
/// have used. Whatever else runs on our processors counts as theirs.
class JobsForLoad {
 public:
  explicit JobsForLoad(std::uint32_t first_jobs) : first_jobs_(first_jobs), jobs_(first_jobs) {}

  /// It never falls, and at most doubles in a few seconds. From any thread.
  [[nodiscard]] std::uint32_t jobs();

 private:
  using Clock = std::chrono::steady_clock;
  /// Of the processors that this process may use, since the machine has started.
  [[nodiscard]] static std::chrono::duration<double> busy_time();

  const std::uint32_t first_jobs_;
  const std::uint64_t first_memory_ = usable_memory();
  std::mutex mutex_{};
  std::uint32_t jobs_;
  Clock::time_point since_ = Clock::now();  // `jobs_` has last changed
  std::chrono::duration<double> busy_then_ = busy_time();
};

}  // namespace causalcheck::cli
