#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/campaign/campaign_summary.h"

namespace causalcheck {

/// Why a campaign in which nothing broke does not hold.
struct UnknownReason {
  enum class Cause : std::uint8_t {
    kUncheckedRuns,
    kErrors,
    kFaults,  // one never hit
    kOneClient,
    kClaims,  // one that the user named was never checked
    kTooFewRuns,
    kNoRaces,
    kGaps,  // of a strict campaign
  };
  Cause cause = Cause::kTooFewRuns;
  std::string why{};  // as CampaignVerdict has it
};

/// The first reason that judge_campaign finds, if there is one.
[[nodiscard]] std::optional<UnknownReason> unknown_reason(const CampaignSummary& summary);

/// False once a run has broken or could not be checked, or too many calls have failed.
[[nodiscard]] bool can_still_hold(const CampaignSummary& summary);

/// Whether runs beyond the budget can still say something. A campaign that goes on after a failure
/// looks for others.
[[nodiscard]] inline bool is_worth_more_runs(const CampaignSummary& summary) {
  return summary.broke > 0 || can_still_hold(summary);
}

/// Whether the verdict needs a run that could have broken `id`, and there was none.
[[nodiscard]] bool is_unexercised(const CampaignSummary& summary, Guarantee id);

}  // namespace causalcheck
