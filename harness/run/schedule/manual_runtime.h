#pragma once

#include <algorithm>
#include <cstdint>

#include "harness/store/runtime.h"

namespace causalcheck {

/// A runtime for one who is alone: time passes when somebody sleeps, which takes none, or when it
/// is set. Answers every choice 0.
class ManualRuntime final : public Runtime {
 public:
  Time now() override { return now_; }
  Time wall_now() override { return now_; }
  void sleep_until(Time time) override { now_ = std::max(now_, time); }
  void yield() override {}
  std::uint32_t choose(std::uint32_t) override { return 0; }

  void set(Time now) { now_ = now; }

 private:
  Time now_{};
};

}  // namespace causalcheck
