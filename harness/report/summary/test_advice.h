#pragma once

// What a test says when too little was tested. The advice names options of the test, in the
// language of CampaignOptions::language.

#include <string>

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// A few lines for a campaign whose verdict is unknown: what happened, and what to change.
[[nodiscard]] std::string unknown_message(const CampaignOptions& campaign,
                                          const CampaignResult& result);

/// The undeclared gaps of a campaign that holds, with the line that declares them. Empty if none.
[[nodiscard]] std::string gap_warning(const CampaignOptions& campaign,
                                      const CampaignSummary& summary);

}  // namespace causalcheck
