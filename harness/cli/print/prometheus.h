#pragma once

#include <string>

#include "harness/campaign/campaign.h"

namespace causalcheck::cli {

/// Where a campaign stands, in the text format of Prometheus (docs/reference/campaigns.md).
[[nodiscard]] std::string campaign_to_prometheus(const CampaignOptions& options,
                                                 const CampaignResult& result, bool running);

}  // namespace causalcheck::cli
