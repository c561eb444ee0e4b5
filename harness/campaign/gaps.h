#pragma once

#include <string>
#include <vector>

#include "harness/report/summary/summary_text.h"

// A gap is something that the adapter offers, and for which a campaign has no decided result.

namespace causalcheck {

/// The methods of a table that have a decided result.
[[nodiscard]] std::vector<std::string> decided_methods(const Coverage& coverage);

/// Adds the methods and options of a table that have none, and all that runs left out.
void add_undecided(const Coverage& coverage, std::vector<Untested>& all);

/// Why a method of a table rules out `holds`: it never worked. Empty if none does.
[[nodiscard]] std::string why_never_worked(const CampaignSummary& summary);

/// `what` as one word, by which a user declares the gap: "long-lists".
[[nodiscard]] std::string gap_name(const std::string& what);

/// Why a strict campaign is unknown, with the declaration that would accept its gaps. Empty if it
/// is not strict, or all gaps are declared.
[[nodiscard]] std::string why_not_strict(const CampaignSummary& summary);

}  // namespace causalcheck
