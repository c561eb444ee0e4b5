#pragma once

#include <string>
#include <vector>

#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// `script` with delays around its involved calls, in each way that is worth a try, the likeliest
/// first. It has all spans. `lagging` are the nodes whose links can be slowed down.
[[nodiscard]] std::vector<CallScript> delayed_scripts(const CallScript& script,
                                                      const std::vector<std::string>& lagging);

}  // namespace causalcheck
