#pragma once

#include <string_view>

#include "harness/campaign/shrink.h"

namespace causalcheck {

/// `shrink` for a simulated program, whose runs are too slow for thousands of tries.
///
/// It takes a few of the failing run's calls, mostly those of the violation, and runs them as a
/// program under a random schedule. A hit is shrunk in the same way. A failure that no such program
/// shows, because it needs a transaction or an unusual value, is left to `shrink`.
[[nodiscard]] ShrinkResult shrink_simulated(Runner& runner, const Plan& failing,
                                            std::string_view kind, const ShrinkOptions& options);

}  // namespace causalcheck
