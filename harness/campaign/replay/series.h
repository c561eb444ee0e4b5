#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "harness/campaign/replay/afresh.h"

namespace causalcheck {

/// Seeds that break something when they run in one process, of which the last one alone does not.
struct Series {
  SeedRange seeds{};
  Replays replays{};  // of all of them, each time in a new process
};

/// The fewest seeds up to `last` that have to run one after another before something breaks: what
/// one run leaves behind for the next adds up. Some more follow where it does not always add up
/// alike. Found by doubling their number and then halving the distance. None where no number does,
/// down to the campaign's first seed, where chance decides and not the number, and where it takes
/// too long to say. `took`: how long the campaign ran up to `last`.
[[nodiscard]] std::optional<Series> shortest_series(const CampaignOptions& options,
                                                    std::uint64_t last,
                                                    std::chrono::nanoseconds took);

}  // namespace causalcheck
