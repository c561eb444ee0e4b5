#pragma once

#include <cstdint>
#include <string>

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// The command that makes the run of `seed` again from its seed, in a campaign with `summary`.
/// Empty if there is none: where a campaign goes on after failures, its scripts avoid their causes.
[[nodiscard]] inline std::string seed_command(const CampaignOptions& options,
                                              const CampaignSummary& summary, std::uint64_t seed) {
  const bool goes_on =
      options.on_violation == OnViolation::kKeepGoing || !options.known_file.empty();
  const bool has_scripts = !summary.kinds.empty();
  return goes_on && has_scripts ? std::string() : again_command(options, seed);
}

}  // namespace causalcheck
