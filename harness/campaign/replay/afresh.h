#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/history.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/campaign.h"
#include "harness/store/simulated.h"
#include "harness/support/refusal.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// How a run fared that was made again on a backend made anew, as `causalcheck replay` does it.
struct FreshReplays {
  Replays replays{};
  bool at_once = false;                // it failed in the first run that this backend ever made
  bool by_chance = false;              // it failed, and later it did not
  bool can_lag = false;                // a replay could let nodes of this backend lag
  std::vector<SimulatedStep> steps{};  // of a simulation, traced
  bool has_no_past = false;            // each run has a new store, so earlier ones cannot matter
  bool has_diverged = false;           // its threads are seeded, but it had another history
};

inline constexpr std::string_view kDivergedNote =
    "a repeat of this run had another history, so its replay is not exact; see "
    "docs/reference/virtual-time.md#replay";

/// Runs `plan` again on a backend made anew, on threads several times and with the calls of
/// `recorded` in their order, if that is not null. `kind` is the fingerprint of what has to break.
/// Errors: there is no backend.
[[nodiscard]] Attempt<FreshReplays> replay_afresh(const CampaignOptions& options, const Plan& plan,
                                                  const History* recorded, std::string_view kind);

/// What came of seeds on a backend made anew.
struct FreshSeeds {
  std::optional<std::uint64_t> broke{};  // the first one in which something did, and the last run
  bool same_kind = false;                // what broke is of the kind that was asked for
  bool cut_short = false;                // nothing broke, but not all of them ran
};

/// Runs `seeds` on a backend made anew until something breaks, as `causalcheck fuzz` does it. No
/// run begins after `time`, but for the first.
[[nodiscard]] FreshSeeds run_afresh(const CampaignOptions& options, const SeedRange& seeds,
                                    std::string_view kind, std::chrono::nanoseconds time);

}  // namespace causalcheck
