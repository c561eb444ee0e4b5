#pragma once

#include <string>
#include <vector>

#include "checker/history.h"
#include "harness/store/runtime.h"

namespace causalcheck {

/// The calls and the long faults of one run, by the scheduler's clock.
struct FaultTimeline {
  struct Call {
    Time start{};
    Time end{};
    bool has_failed = false;
    Position position = 0;  // of the start of a table's call in the history
  };
  struct Fault {
    Time start{};
    Time end{};
    std::string name{};    // "crash of n1"
    std::string losses{};  // what it did to the files or clocks of its nodes
  };
  std::vector<Call> calls{};
  std::vector<Fault> faults{};
  Time steady_origin{};  // on threads: what the steady clock showed when the run began
};

}  // namespace causalcheck
