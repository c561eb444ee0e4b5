#include "harness/testing/table_plans.h"

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {

TablePlans::TablePlans(Runner& runner, const TableOffer& offer)
    : planner_(offer, [&runner](const Plan& plan) {
        return runner.abandoned() || runner.run(plan).failure ? nullptr : &runner.bare_history();
      }) {}

Plan TablePlans::draw(const PlanOptions& options, std::uint64_t seed) {
  if (const auto known = failed_trials_.find(seed); known != failed_trials_.end())
    return known->second;
  for (std::uint64_t next = seed;; next = split_mix(next)) {
    Plan plan = draw_plan(options, next);
    plan.kind = to_string(KindDeck(options, planner_.traits(options, plan)).kind_of(next));
    const bool is_trial = !planner_.complete(options, plan).empty();
    if (plan.script.empty()) continue;  // it stayed a cascade
    if (is_trial) failed_trials_.emplace(seed, plan);
    return plan;
  }
}

}  // namespace causalcheck
