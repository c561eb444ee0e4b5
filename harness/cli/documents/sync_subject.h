#pragma once

#include "harness/campaign/campaign.h"
#include "harness/support/result.h"
#include "harness/sync/plan.h"

namespace causalcheck::cli {

/// Starts the engine of `plan` and makes it the subject of `options`. `faults` is the value of
/// --faults. Errors: kRejected for a wrong name or fault, kUnavailable when it does not start.
[[nodiscard]] Result<void> use_sync_engine(documents::PlanOptions plan, const std::string& faults,
                                           CampaignOptions& options);

}  // namespace causalcheck::cli
