#pragma once

#include <string>
#include <vector>

#include "harness/store/runtime.h"

namespace causalcheck {

/// The calls and the long faults of one run, by the scheduler's clock.
struct FaultTimeline {
  struct Call {
    Time start{};
    Time end{};
    bool has_failed = false;
  };
  struct Fault {
    Time start{};
    Time end{};
    std::string name{};  // "crash of n1"
  };
  std::vector<Call> calls{};
  std::vector<Fault> faults{};
};

}  // namespace causalcheck
