#pragma once

#include <cstdint>
#include <optional>

#include "harness/campaign/campaign.h"
#include "harness/workload/table/targets.h"

namespace causalcheck {

enum class BudgetPhase : std::uint8_t {
  kEarly,  // less than a quarter of the time is over, or there is no time limit
  kUnderWay,
  kOvertime,  // between CampaignOptions::time and max_time
  kAfterSeeds,
};

/// Which targeted runs a subject can have.
enum class TargetSupport : std::uint8_t { kNone, kCascades, kScripts };

/// Of the targets for the evidence that `summary` lacks, the one that has had the fewest runs. None
/// if all have had their chance. `can_race` is that of the KindDeck.
[[nodiscard]] std::optional<Target> wanted_target(const PlanOptions& options,
                                                  const CampaignSummary& summary,
                                                  TargetSupport support, BudgetPhase phase,
                                                  bool can_race);

/// The same for the faults that some verb which writes has not met. No verdict depends on those.
[[nodiscard]] std::optional<Target> target_for_unmet_writes(const PlanOptions& options,
                                                            const CampaignSummary& summary);

/// Whether ordinary runs may still bring evidence that no target is left for.
[[nodiscard]] bool wants_more_seeds(const PlanOptions& options, const CampaignSummary& summary,
                                    BudgetPhase phase);

/// Whether the small programs of one job, which has this `summary`, lack their share of its steps,
/// or after a default budget their minimum. Steps do not depend on the load, so counted runs always
/// get the same programs.
[[nodiscard]] bool wants_small_program(const CampaignOptions& options,
                                       const CampaignSummary& summary, BudgetPhase phase);
/// Whether they have had fewer steps than their share, even if the budget is used up.
[[nodiscard]] bool are_small_programs_behind(const CampaignOptions& options,
                                             const CampaignSummary& summary);
/// The first few come before all other runs of a timed campaign, since their failures are the
/// easiest to read.
[[nodiscard]] bool lacks_first_small_programs(const CampaignOptions& options,
                                              const CampaignSummary& summary);

}  // namespace causalcheck
