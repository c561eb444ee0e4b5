#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/report/summary/summary_text.h"
#include "harness/run/coverage.h"

// A gap is something that the adapter offers, and for which a campaign has no decided result.

namespace causalcheck {

/// The methods of a table that have a decided result.
[[nodiscard]] std::vector<std::string> decided_methods(const Coverage& coverage);

/// Those that have none, although runs may call them.
[[nodiscard]] std::vector<std::string> undecided_methods(const Coverage& coverage);

[[nodiscard]] ApiVerb verb_of_method(const std::string& method);

/// The `sometimes` and `buggify` points that were true in no run, each with the reason.
[[nodiscard]] std::map<std::string, std::string> points_never_true(const Coverage& coverage);

/// Adds those, the methods and options of a table without a decided result, and all that runs left
/// out.
void add_undecided(const Coverage& coverage, std::vector<Untested>& all);

/// Why a method of a table rules out `holds`: it never worked. Empty if none does.
[[nodiscard]] std::string why_never_worked(const CampaignSummary& summary);

/// Whether the user has declared `what`.
[[nodiscard]] bool declares_gap(const Coverage& coverage, const std::string& what);

/// The lines of not_tested that have undeclared gaps, each with only those gaps.
[[nodiscard]] std::vector<Untested> undeclared_gaps(const CampaignSummary& summary);

/// The sorted value of `untested` that accepts all gaps, and keeps what is declared already.
[[nodiscard]] std::vector<std::string> gaps_to_declare(const CampaignSummary& summary);

/// Why a strict campaign is unknown, with the declaration that would accept its gaps. Empty if it
/// is not strict, or all gaps are declared.
[[nodiscard]] std::string why_not_strict(const CampaignSummary& summary);

/// By each fault that hit: the verbs of a table that had results to check, but none after it.
[[nodiscard]] std::map<std::string, std::vector<std::string>> unmet_verbs(const Coverage& coverage);
/// Names those.
void add_unmet_pairs(const Coverage& coverage, std::vector<Untested>& all);

}  // namespace causalcheck
