#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "adapters/adapters.h"
#include "harness/campaign/campaign.h"

namespace causalcheck {

/// A campaign on the backend that `spec` names, under `faults`, until something breaks or `runs`
/// are over.
inline CampaignResult campaign_on(const std::string& spec, std::uint64_t runs,

                                  const std::vector<std::string>& faults = {}) {
  CampaignOptions options;
  options.plan.backend = spec;
  options.plan.events = 50;
  options.plan.faults = faults;
  options.make_backend = [&] { return make_backend(spec); };
  options.runs = runs;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  return result;
}

/// What campaigns on `spec` that go on after a break had broken, in the end: when `guarantee` was
/// among it, or after far more runs than that takes.
inline std::set<Guarantee> broken_until(const std::string& spec, Guarantee guarantee) {
  CampaignOptions options;
  options.plan.backend = spec;
  options.plan.events = 50;
  options.make_backend = [&] { return make_backend(spec); };
  options.runs = 10;
  options.on_violation = OnViolation::kKeepGoing;
  std::set<Guarantee> broken;
  constexpr std::uint64_t kRunsMax = 5000;
  while (!broken.contains(guarantee) && options.first_seed < kRunsMax) {
    const CampaignResult result = run_campaign(options);
    EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
    if (result.failure) break;
    for (const Guarantee id : all_guarantees()) {
      if (result.summary[id].runs_broken > 0) broken.insert(id);
    }
    options.first_seed += *options.runs;
  }
  return broken;
}

/// Whether some run of it broke `guarantee`.
inline bool broke(const CampaignResult& result, Guarantee guarantee) {
  return result.summary[guarantee].runs_broken > 0;
}

}  // namespace causalcheck
