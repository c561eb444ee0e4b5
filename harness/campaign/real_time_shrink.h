#pragma once

#include <optional>

#include "harness/campaign/campaign.h"
#include "harness/shrink/scripts/script_shrinker.h"

namespace causalcheck {

/// As `shrink_script`, for nodes in real time. One of their runs may wait for half a minute, and
/// needs little of a processor. So this makes a few rounds of bold guesses, with one candidate for
/// each job at once. If runs turn out to be short, `shrink_script` gets the rest of the time.
[[nodiscard]] std::optional<ShrinkResult> shrink_in_real_time(const CampaignOptions& options,
                                                              const RunnerSource& runners,
                                                              const FailedScript& failed,
                                                              const Symptom& symptom,
                                                              ShrinkOptions how);

}  // namespace causalcheck
