#pragma once

#include <chrono>

#include "harness/campaign/campaign.h"

namespace causalcheck {

inline constexpr std::chrono::seconds kDefaultTime{10};
inline constexpr std::chrono::minutes kDefaultMaxTime{2};

/// Gives `options` the budget of a campaign that names none.
inline void use_default_budget(CampaignOptions& options) {
  options.time = kDefaultTime;
  options.max_time = kDefaultMaxTime;
}

}  // namespace causalcheck
