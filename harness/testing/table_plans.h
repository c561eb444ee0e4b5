#pragma once

#include <cstdint>
#include <map>

#include "harness/run/run.h"
#include "harness/workload/survey/api_survey.h"

namespace causalcheck {

/// The scripts of a table, for properties. Unlike in a campaign, a seed always gives the same one.
class TablePlans {
 public:
  /// `runner` makes the trials that find the store's limits. It outlives this object.
  TablePlans(Runner& runner, const TableOffer& offer);

  [[nodiscard]] Plan draw(const PlanOptions& options, std::uint64_t seed);
  [[nodiscard]] ApiPlanner& planner() { return planner_; }

 private:
  ApiPlanner planner_;
  std::map<std::uint64_t, Plan> failed_trials_{};  // by the seed whose place each has taken
};

}  // namespace causalcheck
