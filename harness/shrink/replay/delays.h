#pragma once

#include <string>
#include <vector>

#include "checker/history.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// What a replay of `plan` holds back, a line for each of the first few calls: "A's put in entry 2
/// is sent 2 ms late". `history` is its run.
[[nodiscard]] std::vector<std::string> delays_in_words(const Plan& plan, const History& history);

}  // namespace causalcheck
