#pragma once

#include <optional>
#include <vector>

#include "checker/keys/isolation/version_chains.h"
#include "checker/keys/judgement.h"

namespace causalcheck::keys {

/// The finding for a cycle of certain edges, named by the edges that it has.
[[nodiscard]] Finding named_cycle(std::vector<Step> steps);

/// The most serious anomaly among the certain edges of the level `shape`, if they have a cycle. One
/// that needs no session or real-time edge is preferred.
[[nodiscard]] std::optional<Finding> find_certain_anomaly(const VersionChains& chains,
                                                          const GraphShape& shape);

}  // namespace causalcheck::keys
