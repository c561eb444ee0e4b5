#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/campaign/known/known_failures.h"
#include "harness/run/run.h"

namespace causalcheck {

struct VariedReplays {
  std::uint32_t passed = 0;
  std::optional<Plan> failing{};
  bool is_other_failure = false;  // than the saved one

  /// What to say if one is `failing`.
  [[nodiscard]] const char* finding() const {
    return is_other_failure
               ? "the saved failure is not seen, but with other timing its calls meet another "
                 "kind of failure, which may be another bug"
               : "the saved schedule passes, but its calls still fail with other timing";
  }
};

/// Runs variations of a saved `plan` that has passed, until one breaks in one of its `classes`, or
/// in any if there are none. Otherwise the first that breaks is `failing`, and one that `known`
/// accepts comes last. `take` gets each one that becomes `failing`, while it is the last run.
///
/// A variation without a verdict does not count. There are none unless `backend` has nodes, a
/// folder, a simulation or seeded threads.
[[nodiscard]] VariedReplays replay_variations(
    const Plan& plan, const std::set<std::string>& classes, const std::vector<KnownFailure>& known,
    Backend& backend, const std::function<RunResult(const Plan&)>& run,
    const std::function<void(const Plan&, const RunResult&)>& take);

/// Whether `plan` leaves nothing to chance but has variations, which are then worth more than
/// further replays.
[[nodiscard]] bool is_placed_exactly(const Plan& plan, Backend& backend);

}  // namespace causalcheck
