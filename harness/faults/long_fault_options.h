#pragma once

#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// The long faults of a campaign on `backend` under `faults`. `word` is "none", "some", "all", or
/// empty for the backend's default.
/// Errors: another word; long faults are asked for, and the nodes can undergo none of `faults`.
[[nodiscard]] Attempt<LongFaultOptions> choose_long_faults(const std::string& word,
                                                           const std::vector<std::string>& faults,
                                                           Backend& backend);

}  // namespace causalcheck
