#pragma once

#include "checker/history.h"
#include "checker/verdict.h"

namespace causalcheck {

/// Judges `availability` (docs/spec/semantics.md). A history that records a failure of the store
/// claims it, unless it is waived.
[[nodiscard]] Judgement judge_availability(const History& history);

}  // namespace causalcheck
