#pragma once

#include <cstdint>
#include <string>

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// What a campaign did in its first moments.
struct SmallFirst {
  std::uint64_t programs = 0;  // that were gone through
  std::uint64_t interleavings = 0;
  std::uint64_t plans = 0;
  std::uint32_t events = 0;  // of each plan
  bool broke = false;
  std::string problem{};       // why the search of programs ended early, in one line
  bool is_in_summary = false;  // they were runs of the campaign itself
  /// A line for the summary.
  [[nodiscard]] std::string text() const;
};

/// CampaignProgress::stage before the campaign itself, whose time and counts then begin anew.
inline constexpr const char* kSmallFirstStage = "small first";

struct OpenedCampaign {
  CampaignResult campaign{};
  SmallFirst first{};
};

/// run_campaign, after every interleaving of the smallest programs and after some small plans: most
/// bugs show there soonest. Each of the two gets a twentieth of the time, and as many runs as cost
/// about a twentieth of those that were asked for; 2,000 at most. These runs are not in the
/// summary, unless one of them broke. Three backends are made for one, so this is not for servers.
/// For a `simulated` adapter program each of the two gets a fifth of the time. With
/// CampaignOptions::small_programs, those take the place of both.
/// REQUIRES: `options` are those of the first shard.
[[nodiscard]] OpenedCampaign run_small_first(const CampaignOptions& options,
                                             bool simulated = false);

}  // namespace causalcheck
