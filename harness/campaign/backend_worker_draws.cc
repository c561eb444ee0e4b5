// The part of a BackendWorker that turns a seed into a plan.

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/backend_worker.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/split_mix.h"
#include "harness/workload/table/targets.h"

namespace causalcheck {

bool BackendWorker::draw(std::uint64_t seed) {
  if (causes_ == nullptr || !planner_ || target_of(seed) || sites_->seeds_that_owe().contains(seed))
    return draw(options_.plan, seed);
  RepeatedFailures& repeated = causes_->repeated();
  return draw(repeated.with_fewer_faults(options_.plan, seed), seed) &&
         (!seen_in_survey_.empty() || !repeated.has_keys_to_leave_out(plan_));
}

bool BackendWorker::draw(const PlanOptions& options, std::uint64_t seed) {
  plan_ = draw_run(options, seed);
  takes_points_ = is_shortened_ = sweeps_nodes_ = false;
  choose_kind();
  kind_ = plan_.kind;
  if (!refusal_.empty()) return true;
  may_hold_later_ = planner_ && kind_of(plan_) == KindOfRun::kSmallProgram;
  if (folder_planner_) {
    if (folder_planner_->is_too_large(options, plan_)) return false;
    if (folder_planner_->complete(options, plan_)) {
      kind_ = plan_.kind;
      takes_points_ = !folder_planner_->records() && kind_of(plan_) != KindOfRun::kSweep;
      return true;
    }
  }
  if (!planner_) return true;
  sweeps_nodes_ = kind_of(plan_) == KindOfRun::kSweep && deck_ && deck_->sweeps_nodes();
  if (!sweeps_nodes_) return draw_script(options);
  node_sweep_.begin(plan_, options.long_faults, *planner_->traits(options, plan_).table);
  return draw_run_at_sites(options);
}

// Each run of a sweep gets other calls.
bool BackendWorker::draw_run_at_sites(const PlanOptions& options) {
  plan_ = node_sweep_.next();
  const std::uint64_t seed =
      std::exchange(plan_.seed, plan_.seed + node_sweep_.runs() * kSplitMixGamma);
  const bool is_drawn = draw_script(options);
  plan_.seed = seed;
  takes_points_ = false;
  return is_drawn;
}

bool BackendWorker::go_on_with_sweep_of_nodes() {
  if (!node_sweep_.has_sites() || pace_.is_past_cap()) return false;
  const bool goes_on =
      options_.runs == 1 || node_sweep_.is_resumed()
          ? node_sweep_.owes_runs()
          : node_sweep_.runs() == 1 ||
                (options_.runs ? node_sweep_.owes_kills_in_recovery() : !pace_.is_seed_over());
  return goes_on && draw_run_at_sites(options_.plan);
}

bool BackendWorker::draw_script(const PlanOptions& options) {
  if (!planner_) return true;
  std::string seen = planner_->complete(options, plan_);
  if (!plan_.kind.empty()) kind_ = plan_.kind;
  if (!seen.empty()) seen_in_survey_ = std::move(seen);
  if (!seen_in_survey_.empty()) return true;
  if (!fit_to_time()) return false;
  takes_points_ = !is_at_scale(kind_of(plan_).value_or(KindOfRun::kMap));
  if (causes_ != nullptr && is_of_api(plan_.script)) causes_->avoid(plan_);
  return true;
}

void BackendWorker::choose_kind() {
  const auto traits = [this] {
    StoreTraits store = planner_ ? planner_->traits(options_.plan, plan_) : StoreTraits{};
    store.is_in_folder = folder_planner_.has_value();
    return store;
  };
  if (planner_ && !deck_) deck_.emplace(options_.plan, traits());
  if (!deck_) return;
  if (!deck_->cards().empty()) {
    if (plan_.kind.empty())
      plan_.kind = to_string(deck_->kind_of(plan_.seed, plan_.long_fault.has_value()));
    return;
  }
  PlanOptions any = options_.plan;
  any.kind.clear();
  const KindDeck usual(any, traits());
  std::vector<std::string> kinds;
  for (const KindDeck::Card& card : usual.cards()) kinds.emplace_back(to_string(card.kind));
  refusal_ = fmt::format(
      "--kind: with these faults and flags, the store gets no run of the kind {}, but only {}; "
      "docs/reference/budget.md says what each kind needs",
      options_.plan.kind, listed(kinds));
}

// False if the script has to wait.
bool BackendWorker::fit_to_time() {
  const std::optional<Time> time = pace_.time_of_seed();
  if (!time || !is_of_api(plan_.script) || plan_.long_fault || plan_.turn) return true;
  if (pace_.prefers_short_scripts() && options_.plan.variety.value_or(Variety{}).events &&
      is_long_script(plan_))
    return false;
  if (!options_.runs)
    plan_.network_events_max = fit_.events_of_a_run(options_.time.value_or(*time));
  is_shortened_ = fit_.fit(*time, plan_);
  return true;
}

}  // namespace causalcheck
