#pragma once

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// Tries the commands that are to be offered with each violation in `result.found` where they are
/// meant to run: on backends made anew. Notes how often they worked. For one that fails only after
/// other runs in the same process the shortest series that does is found, and takes the place of
/// its command, in its artifact too. What could not be tried is added to `result.problems`.
void look_again(const CampaignOptions& options, CampaignResult& result);

}  // namespace causalcheck
