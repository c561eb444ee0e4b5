#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/campaign/shards/merge.h"

namespace causalcheck::cli {

enum class Stage : std::uint8_t { kRunning, kEnded };

/// What a campaign came to as one HTML file without a script: verdict, what each guarantee met, how
/// often each fault fired and hit, every kind of violation with links to its reports, the time to
/// the first failure, plots of operations, failures and faults over the time of the campaign, and
/// on threads of how long calls took. `progress` is what was reported on the way, in order. Ends
/// with a newline. While the campaign is running the page loads itself anew.
std::string campaign_page(const CampaignOptions& options, const CampaignResult& result,
                          std::string_view command, const std::vector<CampaignProgress>& progress,
                          Stage stage = Stage::kEnded, const std::vector<ShardEnd>& shards = {});

/// Where that page expects a copy of the report of `found`, which has a folder; relative to the
/// page, so that both can be published together.
std::string report_copy(const FoundViolation& found);

}  // namespace causalcheck::cli
