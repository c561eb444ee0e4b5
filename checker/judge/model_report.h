#pragma once

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// The report of a run of the whole API, whose history has `api_calls` and no operations.
[[nodiscard]] Report judge_against_model(const History& history);

}  // namespace causalcheck
