#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "harness/run/run.h"

namespace causalcheck {

inline constexpr const char* kOnlyVariationFails =
    "the saved schedule passes, but its calls still fail with other timing";

struct VariedReplays {
  std::uint32_t passed = 0;
  std::optional<Plan> failing{};  // then it was the last run
};

/// Runs variations of a saved `plan` that has passed, until one breaks. A variation without a
/// verdict does not count. There are none unless `backend` has nodes, a folder or a simulation.
[[nodiscard]] VariedReplays replay_variations(const Plan& plan, Backend& backend,
                                              const std::function<RunResult(const Plan&)>& run);

/// Whether `plan` leaves nothing to chance but has variations, which are then worth more than
/// further replays.
[[nodiscard]] bool is_placed_exactly(const Plan& plan, Backend& backend);

}  // namespace causalcheck
