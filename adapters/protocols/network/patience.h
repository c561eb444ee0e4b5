#pragma once

#include <algorithm>
#include <chrono>

#include "harness/store/runtime.h"

namespace causalcheck {

/// Sleeps until the next thing that is known to come; shorter at first, because what others send in
/// the meantime may come before it, and nobody wakes a sleeper.
class Patience {
 public:
  /// False, without sleeping, when `deadline` has come.
  bool sleep(Runtime& runtime, Time next, Time deadline) {
    const Time now = runtime.now();
    if (now >= deadline) return false;
    Time until = std::min(next, deadline);
    if (until - now > step_) {
      until = now + step_;
      step_ = std::min(step_ * 2, kLongest);
    }
    runtime.sleep_until(until);
    return true;
  }

 private:
  static constexpr Time kLongest = std::chrono::milliseconds(10);
  Time step_ = std::chrono::microseconds(16);
};

}  // namespace causalcheck
