#pragma once

#include <string>
#include <vector>

#include "harness/support/refusal.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck::cli {

/// `saved` with what the `--env` flags say: NAME=VALUE, or NAME for the value that it has now. All
/// of it is set in this process, so call this before there is a backend or a thread.
/// Errors: what is no name, or has no value.
[[nodiscard]] Attempt<Environment> set_environment(const std::vector<std::string>& flags,
                                                   Environment saved = {});

}  // namespace causalcheck::cli
