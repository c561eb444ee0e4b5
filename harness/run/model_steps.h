#pragma once

#include "checker/history.h"
#include "harness/store/offers_api.h"

namespace causalcheck {

/// Asks the user's model for the steps that the check of `history` needs, and returns them as its
/// ApiVerb::kModel call. Errors: the model's.
[[nodiscard]] Result<ApiCall> model_steps(OffersApi& api, const History& history);

}  // namespace causalcheck
