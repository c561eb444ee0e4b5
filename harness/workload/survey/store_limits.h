#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Runs a plan, and returns its history until the next run. Null if it has none.
using ApiTrial = std::function<const History*(const Plan&)>;

/// Something that went wrong in a trial.
struct TrialFinding {
  std::string sentence{};
  std::optional<Plan> plan{};  // that shows it; none if the store may not be to blame
};

/// Tries unusual keys, values and arguments on a store, in plans like `empty`. Returns the pools of
/// `menu` without what the store refuses cleanly or varies legally. Whatever else goes wrong stays
/// in them, and is added to `findings`.
[[nodiscard]] Pools survey_limits(const ApiMenu& menu, const Variety& variety, const Plan& empty,
                                  const ApiTrial& trial, std::vector<TrialFinding>& findings);

}  // namespace causalcheck
