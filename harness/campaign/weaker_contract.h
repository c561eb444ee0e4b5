#pragma once

#include <string>
#include <vector>

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// A failing run of a table.
struct BrokenRun {
  const Plan& plan;
  const History& history;
  const Report& report;
  bool needs_its_faults = false;
  bool needs_its_keys = false;  // the shrinker could make none of them plainer
};

/// The notes that name the one line of a contract under which `run` would pass, in the language of
/// `backend`, and say what the store would then admit. There are none if no such line would.
[[nodiscard]] std::vector<std::string> notes_on_weaker_contract(const BrokenRun& run,
                                                                const CampaignOptions& options,
                                                                Backend& backend);

}  // namespace causalcheck
