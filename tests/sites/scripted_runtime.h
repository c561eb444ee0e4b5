#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>

#include "harness/store/runtime.h"

namespace causalcheck {

/// A runtime whose choices a test writes down; behind them each is 0. Sleeping moves the clock.
class ScriptedRuntime final : public Runtime {
 public:
  Time now() override { return now_; }
  Time wall_now() override { return now_; }
  void sleep_until(Time time) override {
    now_ = std::max(now_, time);
    if (on_sleep) on_sleep();
  }
  void yield() override {}
  std::uint32_t choose(std::uint32_t n) override {
    if (n < 2 || choices.empty()) return 0;
    const std::uint32_t chosen = choices.front();
    choices.pop_front();
    return std::min(chosen, n - 1);
  }

  std::deque<std::uint32_t> choices{};
  std::function<void()> on_sleep{};

 private:
  Time now_{};
};

}  // namespace causalcheck
