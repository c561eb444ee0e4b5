#pragma once

#include <string>
#include <string_view>

#include "harness/campaign/campaign.h"

namespace causalcheck::cli {

/// What a campaign came to, for people: verdict, what each guarantee met, what was exercised, every
/// kind of violation with its explanation and how to run it again. Ends with a newline.
/// Unless it is `verbose`, a campaign that holds gets a few lines in place of the statistics, one
/// that breaks gets none, and the failures are left to failures_to_text.
/// `more_rows` are added to the table of what was tested.
std::string campaign_to_text(const CampaignOptions& options, const CampaignResult& result,
                             bool verbose = true, std::string_view more_rows = {});

/// What ends the output: each failure with one command that shows it again, or if it is `verbose`,
/// all such commands.
std::string failures_to_text(const CampaignOptions& options, const CampaignResult& result,
                             bool verbose);

/// A table with one row for each failure.
std::string causes_to_text(const CampaignResult& result);

/// "1.2 s", "3 min 20 s"
std::string duration_text(std::chrono::nanoseconds time);

}  // namespace causalcheck::cli
