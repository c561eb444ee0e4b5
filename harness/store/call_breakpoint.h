#pragma once

#include <algorithm>
#include <atomic>
#include <span>
#include <string>

#include "harness/store/network_steps.h"
#include "harness/store/output_marks.h"

namespace causalcheck {

/// The call of a replay before which a debugger is to stop. While one is set, each request to a
/// store has one step, or only calls that overlap.
class CallBreakpoint {
 public:
  /// At the last of `calls`, which are those of the run up to there.
  void set(std::span<const ApiCall> calls) {
    mark_ = mark_of_call(calls.back());
    left_ = std::ranges::count(calls, mark_, &mark_of_call);
  }
  [[nodiscard]] bool is_set() const { return left_ > 0; }

  /// Counts the calls of a request that is about to be made.
  [[nodiscard]] bool is_hit_by(std::span<const ApiCall> calls) {
    return is_set() && (left_ -= std::ranges::count(calls, mark_, &mark_of_call)) <= 0;
  }
  [[nodiscard]] bool is_hit_by(const std::vector<NetworkStep>& steps) {
    return is_set() && std::ranges::any_of(steps, [this](const NetworkStep& step) {
             return step.call != nullptr && mark_of_call({*step.call, {}, step.client}) == mark_ &&
                    --left_ == 0;
           });
  }

 private:
  std::string mark_{};
  std::atomic<std::ptrdiff_t> left_{0};  // equal calls, up to and with that one
};

inline CallBreakpoint call_breakpoint;

}  // namespace causalcheck
