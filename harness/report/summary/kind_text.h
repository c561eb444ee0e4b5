#pragma once

#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/report/summary/summary_text.h"

namespace causalcheck {

/// The runs, calls and time of each kind of run, as a table. Empty if the runs have no kinds.
[[nodiscard]] std::string kind_lines(const CampaignResult& result);

/// What the campaign drew less of, since runs with it kept failing. Empty if there was nothing.
[[nodiscard]] std::string drawn_less_line(const CampaignSummary& summary);

/// Adds the kinds for which the time was too short. They are no gaps.
void add_untested_kinds(const CampaignSummary& summary, std::vector<Untested>& all);

}  // namespace causalcheck
