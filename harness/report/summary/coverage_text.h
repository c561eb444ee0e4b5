#pragma once

#include <string>
#include <vector>

#include "harness/campaign/campaign_summary.h"
#include "harness/report/summary/summary_text.h"

namespace causalcheck {

/// Whether transactions wrote, and nothing would have shown that they lose updates. What held of
/// `no-lost-updates` is then about compare-and-set alone.
[[nodiscard]] bool leaves_out_lost_updates(const CampaignSummary& summary);

/// Why `id` is unknown although the user named it and it never broke: a part of it that applies to
/// the store was not checked. Empty otherwise.
[[nodiscard]] std::string why_partly_checked(const CampaignSummary& summary, Guarantee id);

/// Adds what the workload left out: methods, deletes, more keys, more clients.
void add_untested_workload(const CampaignSummary& summary, std::vector<Untested>& all);

}  // namespace causalcheck
