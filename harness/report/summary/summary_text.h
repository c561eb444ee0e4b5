#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "harness/campaign/campaign_summary.h"

namespace causalcheck {

struct FoundViolation;

/// Something that a reader could take a campaign to have tested, and it has not.
struct Untested {
  std::string id{};    // for programs; docs/spec/json.md lists them
  std::string text{};  // one line for people
  /// What the adapter offers of it. Empty for a limit of the campaign or of CausalCheck.
  std::vector<std::string> gaps{};
};

[[nodiscard]] std::vector<Untested> not_tested(const CampaignSummary& summary);

/// The same as indented lines, each beginning with "not tested".
[[nodiscard]] std::string not_tested_lines(const CampaignSummary& summary);

/// How many small programs ran, and how many points they tried. Empty if none did.
[[nodiscard]] std::string small_programs_line(const CampaignSummary& summary);

/// In how many runs each `sometimes` and `buggify` of the store was true. Empty if it has none.
[[nodiscard]] std::string point_lines(const CampaignSummary& summary);

/// Indented lines: the guarantees that could have broken and held, the faults that hit, and the two
/// above.
[[nodiscard]] std::string checked_lines(const CampaignSummary& summary);

/// The strongest consistency level that no run broke, and the next one. Empty if a claim broke.
[[nodiscard]] std::string level_lines(const CampaignSummary& summary);

/// In a few lines: how many runs there were, which guarantees they checked, and what they did not
/// test.
[[nodiscard]] std::string checked_text(const CampaignSummary& summary);

/// "1%", "0.25%": a share in millionths, as --max-error-rate takes it.
[[nodiscard]] std::string rate_text(std::uint32_t ppm);

/// The flags that set `limits`, each with a space before it.
[[nodiscard]] std::string limit_flags(const RunLimits& limits);

/// "shrunk from 136 calls to 3 and 1 fault", or "still 2 calls after shrinking". Without a script
/// it counts events.
[[nodiscard]] std::string shrunk_sizes(const FoundViolation& found);

/// How often a store in a folder was killed, and how many images of its folder were opened.
[[nodiscard]] std::string crash_lines(const CampaignSummary& summary);

struct ShrinkProgress;
/// "shrinking: from 583 calls to 120"
[[nodiscard]] std::string shrinking_text(const ShrinkProgress& progress);

}  // namespace causalcheck
