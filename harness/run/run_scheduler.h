#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "harness/run/schedule/scheduler.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The scheduler of a Runner, on fibers or on threads, with the choices of its last run.
class RunScheduler {
 public:
  /// With `limits`, it is on threads.
  explicit RunScheduler(const std::optional<ThreadsLimits>& limits)
      : threads_(limits ? std::make_unique<ThreadsScheduler>(*limits) : nullptr) {}

  [[nodiscard]] Scheduler& current() {
    return threads_ ? *threads_ : static_cast<Scheduler&>(fibers_);
  }
  [[nodiscard]] const Scheduler& current() const {
    return threads_ ? *threads_ : static_cast<const Scheduler&>(fibers_);
  }
  [[nodiscard]] DeterministicScheduler& fibers() { return fibers_; }
  /// Null on fibers.
  [[nodiscard]] ThreadsScheduler* threads() const { return threads_.get(); }

  /// Takes the choices of `plan`, or those of `guide` unless that is null.
  void choose_by(const Plan& plan, Guide* guide);
  void begin(const Plan& plan);
  void end() {
    if (threads_) consumed_ = threads_->consumed();
  }
  [[nodiscard]] const std::vector<std::uint32_t>& consumed() const {
    return threads_ ? consumed_ : choices_.consumed();
  }

 private:
  DeterministicScheduler fibers_{};
  Choices choices_{0};  // of fibers_
  const std::unique_ptr<ThreadsScheduler> threads_;
  std::vector<std::uint32_t> consumed_{};  // of threads_
};

}  // namespace causalcheck
