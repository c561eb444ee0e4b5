#pragma once

#include <algorithm>
#include <chrono>

#include "harness/store/runtime.h"

namespace causalcheck {

/// The pauses between the tries of a call that is safe to repeat: they start at a millisecond and
/// double, up to a second or to `longest` if that is more.
class RetryPauses {
 public:
  /// Tries may begin for `budget` from now on.
  RetryPauses(Runtime& runtime, Time budget, Time longest = {})
      : runtime_(runtime),
        until_(runtime.now() + budget),
        longest_(std::max<Time>(longest, std::chrono::seconds(1))) {}

  /// Sleeps before the next try, for `at_least` if the budget allows. False, without sleeping, when
  /// the budget is spent.
  [[nodiscard]] bool pause(Time at_least = {}) {
    const Time now = runtime_.now();
    if (now >= until_) return false;
    step_ = std::max(step_, at_least);
    runtime_.sleep_until(std::min(now + step_, until_));
    step_ = std::min(step_ * 2, longest_);
    return true;
  }

 private:
  Runtime& runtime_;
  const Time until_;
  const Time longest_;
  Time step_ = std::chrono::milliseconds(1);
};

/// How long such a call is tried again. A store that has worked gets `patience`, for it may be
/// restarting. One that never has, or that used up its patience last time, gets a short while: its
/// address is more likely wrong, or it is gone for good.
class RetryBudget {
 public:
  [[nodiscard]] Time of(Time patience) const {
    return worked_ ? patience : std::min(patience, Time(std::chrono::milliseconds(250)));
  }
  [[nodiscard]] bool has_worked() const { return worked_; }
  void note(bool worked) { worked_ = worked; }

 private:
  bool worked_ = false;
};

}  // namespace causalcheck
