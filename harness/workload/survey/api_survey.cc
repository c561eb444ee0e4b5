#include "harness/workload/survey/api_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "checker/checker.h"
#include "checker/explain/model_counterexample.h"
#include "checker/model/model.h"
#include "checker/visible.h"
#include "harness/run/decided_calls.h"
#include "harness/support/text/words.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/survey/checked_trials.h"
#include "harness/workload/survey/large_values.h"
#include "harness/workload/survey/network_pace.h"
#include "harness/workload/table/gap_table.h"
#include "harness/workload/table/option_draws.h"

namespace causalcheck {
namespace {

constexpr std::size_t kOptionsRemembered = 10'000;
// From then on a hidden capacity is known, even if no script has needed many keys.
constexpr std::uint64_t kScriptsBeforeFill = 16;
constexpr std::uint64_t kScriptsBeforePostponedFill = 500;

Plan trial_plan(const Plan& like, const std::map<std::string, std::uint32_t>& options) {
  Plan plan{.backend = like.backend, .clients = 1, .environment = like.environment};
  plan.options = options;
  return plan;
}

/// Whether the store has accepted a text as long as a cascade's value with this much filler.
bool fits_cascade_values(const Pools& pools, std::size_t filler_bytes) {
  constexpr std::size_t kCascadeValueBytes = 80;
  return !pools.left_out.contains(gap_text(Gap::kLongValues)) ||
         std::ranges::any_of(pools.unusual_values, [filler_bytes](const Datum& value) {
           return value.text().size() >= kCascadeValueBytes + filler_bytes;
         });
}

/// A stricter contract that a store may turn out to keep.
struct Candidate {
  const char* field;
  Datum value;
  std::vector<ApiVerb> needs;  // one of them has to be offered
  bool holds = true;
};

bool holds_under(History history, const Candidate& candidate) {
  Datum& json = history.api_calls.front().reply.result;
  json = json.with("contract", json["contract"].with(candidate.field, candidate.value));
  return !model::check_calls(history).failure;
}

std::vector<Candidate> candidates_for(const ApiMenu& menu) {
  const Datum yes = Datum::of_boolean(true);
  const std::vector cursors{ApiVerb::kIterate, ApiVerb::kCursor};
  const std::vector updates{ApiVerb::kIncrement, ApiVerb::kAppend};
  std::vector<Candidate> all{{"sorted", yes, {ApiVerb::kKeys, ApiVerb::kEntries, ApiVerb::kList}},
                             {"cursors", "snapshot", cursors},
                             {"cursors", "live", cursors},
                             {"queue", "fifo", {ApiVerb::kDequeue}},
                             {"duplicates", Datum::of_boolean(false), {ApiVerb::kDequeue}}};
  if (menu.contract.capacity) {
    all.push_back({"eviction", "lru", {ApiVerb::kPut}});
    all.push_back({"eviction", "fifo", {ApiVerb::kPut}});
  }
  if (menu.pools.moves_clock) {
    all.push_back({"exact_expiry", yes, {ApiVerb::kPutExpiring}});
    all.push_back({"updates_keep_ttl", yes, updates});
    all.push_back({"updates_keep_ttl", Datum::of_boolean(false), updates});
  }
  std::erase_if(all, [&](const Candidate& one) {
    return !menu.offer.json["contract"][one.field].is_null() ||
           std::ranges::none_of(menu.methods, [&](const Invocation& method) {
             return std::ranges::count(one.needs, method.verb) > 0;
           });
  });
  return all;
}

}  // namespace

ApiPlanner::Surveyed& ApiPlanner::surveyed(const Plan& like, const Options& options) {
  if (const auto known = by_options_.find(options); known != by_options_.end()) {
    return *known->second;
  }
  const ApiMenu* const usual = options.empty() ? nullptr : &surveyed(like, {}).menu;
  Plan opening = trial_plan(like, options);
  opening.script.push_back({.verb = Verb::kInvoke, .invocation = {ApiVerb::kClose}});
  // If the store cannot be made, the run will say so.
  const History* const history = trials_.run(opening);
  const bool has_opened = history != nullptr && !history->api_calls.empty();
  TableOffer offer = has_opened ? offer_in(*history) : offer_;
  offer.library = offer_.library;
  if (offer.network)
    offer.json = offer.json.with("network",
                                 offer.json["network"].with("timers", {}).with("unrepeatable", {}));
  const Declaration declared = has_opened ? history->declared : Declaration{};
  const auto [place, is_new] = by_offer_.try_emplace(offer.json);
  Surveyed& store = place->second;
  if (is_new) {
    const bool is_known = usual != nullptr && usual->contract.has_types_of(offer.contract);
    store.menu = menu_of(offer, declared, is_known ? usual->pools : pools_for(offer));
    if (has_opened && offer.network) {
      store.menu.network = measure_network(store.menu, trial_plan(like, options), trials_);
    }
    if (has_opened && !(offer.network && offer.network->is_real_time)) {
      store.menu.pools = survey_limits(store.menu, variety_, trial_plan(like, options), trials_);
      survey_handles(store.menu, trial_plan(like, options), trials_);
      try_all_reads(store.menu, variety_, trial_plan(like, options), trials_);
    }
    if (has_opened && !offer.network) {
      store.capacity.emplace(store.menu, variety_, trial_plan(like, options), trials_);
    }
    if (!offer_.probe_failure.empty() && options.empty()) {
      trials_.findings.push_back({"the first calls of the store failed: " + offer_.probe_failure});
    }
    news_.push_back(&store.menu);
  }
  if (by_options_.size() < kOptionsRemembered) by_options_[options] = &store;
  return store;
}

const ApiMenu& ApiPlanner::whole_menu(Surveyed& store) {
  if (!store.capacity) return store.menu;
  store.capacity->finish();
  note_bound(store);
  const ApiMenu* const bounded = store.capacity->bounded_menu();
  return bounded == nullptr ? store.menu : *bounded;
}

void ApiPlanner::note_bound(Surveyed& store) {
  const ApiMenu* const bounded = store.capacity->bounded_menu();
  if (bounded != nullptr && !std::exchange(store.is_bound_told, true)) news_.push_back(bounded);
}

// The script does not depend on how much is known of the capacity yet, so its seed repeats it.
void ApiPlanner::draw_script(const PlanOptions& options, Plan& plan) {
  draw_options(offer_, plan);
  Surveyed& store = surveyed(plan, plan.options);
  if (const std::optional<KindOfRun> kind = kind_of(plan);
      kind && is_at_scale(*kind) && !can_scale(*kind, store.menu))
    plan.kind.clear();
  if (!store.capacity) return static_cast<void>(draw_api_script(options, store.menu, plan));
  const Plan empty = plan;
  const std::size_t keys = draw_api_script(options, store.menu, plan);
  if (kind_of(plan) == KindOfRun::kSizes &&
      drop_refused_sizes(store.menu, trial_plan(plan, plan.options), trials_, plan.script)) {
    news_.push_back(&store.menu);
    plan.events = static_cast<std::uint32_t>(plan.script.size());
    plan.faults = names_of(faults_in(plan.script));
  }
  if (plan.script.empty()) {
    plan = empty;
    plan.kind.clear();
    return draw_script(options, plan);
  }
  if (++scripts_ >= (postpones_fill_ ? kScriptsBeforePostponedFill : kScriptsBeforeFill))
    store.capacity->finish();
  if (!store.capacity->has_room_for(keys)) {
    plan = empty;
    draw_api_script(options, *store.capacity->bounded_menu(), plan);
  }
  note_bound(store);
}

void ApiPlanner::add_news(Coverage& coverage) {
  for (const ApiMenu* const menu : std::exchange(news_, {})) {
    add_offer(menu->offer, coverage);
    coverage.left_out.insert(menu->pools.left_out.begin(), menu->pools.left_out.end());
  }
}

const ApiMenu& ApiPlanner::draw_menu(const PlanOptions& options, Plan& plan) {
  variety_ = options.variety.value_or(Variety{});
  draw_options(offer_, plan);
  return whole_menu(surveyed(plan, plan.options));
}

StoreTraits ApiPlanner::traits(const PlanOptions& options, const Plan& like) {
  variety_ = options.variety.value_or(Variety{});
  const ApiMenu& usual = surveyed(like, {}).menu;
  // A store for short values gets a cascade only for what no script can test.
  return {.table = &usual,
          .takes_strings = usual.offer.takes_cascade && fits_cascade_values(usual.pools, 0)};
}

std::string ApiPlanner::complete(const PlanOptions& options, Plan& plan) {
  ApiMenu& usual = surveyed(plan, {}).menu;
  if (options.events > kDrawnCallsMax && scripts_ == 0) {
    note_gap(usual.pools.left_out, Gap::kLongerRuns, {}, grouped(kDrawnCallsMax));
    news_.push_back(&usual);
  }
  if (!fits_cascade_values(usual.pools, plan.workload.filler_bytes)) plan.workload.filler_bytes = 0;
  if (kind_of(plan) != KindOfRun::kCascade || !usual.offer.takes_cascade)
    draw_script(options, plan);
  std::vector<TrialFinding>& findings = trials_.findings;
  if (findings.empty()) return {};
  TrialFinding finding = std::move(findings.front());
  findings.erase(findings.begin());
  if (finding.plan) {
    finding.plan->seed = plan.seed;
    plan = *std::move(finding.plan);
    plan.events = static_cast<std::uint32_t>(plan.script.size());
  }
  return std::move(finding.sentence);
}

ApiFindings examine_api(const TableOffer& offer, const ApiTrial& trial) {
  constexpr std::uint64_t kRuns = 300;
  constexpr std::chrono::seconds kTime{10};
  const PlanOptions options{.variety = Variety{.keys = true, .values = true}};
  ApiPlanner planner(offer, trial);
  const ApiMenu& menu = planner.menu({});
  ApiFindings found{.left_out = menu.pools.left_out};
  for (const Invocation& method : menu.methods) {
    if (method.verb != ApiVerb::kWait) found.methods.push_back(method.method());
  }
  if (!planner.findings().empty()) {
    found.failure = planner.findings().front().sentence;
    return found;
  }
  std::vector<Candidate> candidates = candidates_for(menu);
  const auto until = std::chrono::steady_clock::now() + kTime;
  for (std::uint64_t seed = 1; seed <= kRuns && std::chrono::steady_clock::now() < until; ++seed) {
    Plan plan = draw_plan(options, seed);
    draw_api_script(options, menu, plan);
    const History* const history = trial(plan);
    if (history == nullptr) continue;
    if (const ApiCall* const call = model::first_unexplained(*history);
        call && model::is_fatal(*call)) {
      found.failure =
          invocation_text(call->invocation) + " failed: " + visible(call->reply.result.text());
      return found;
    }
    if (const Report report = check(*history); report.verdict == Verdict::kBreaks) {
      found.failure = model_counterexample(*first_broken(report), *history).sentence;
      return found;
    }
    for (Candidate& one : candidates) one.holds = one.holds && holds_under(*history, one);
  }
  for (const Candidate& one : candidates) {
    // Where both of two opposites hold, no run told them apart.
    const auto holds_too = [&](const Candidate& other) {
      return &other != &one && other.holds && std::string_view(other.field) == one.field;
    };
    if (!one.holds || std::ranges::any_of(candidates, holds_too)) continue;
    found.declarations.push_back(fmt::format("{}: {}", one.field, one.value.json()));
  }
  return found;
}

}  // namespace causalcheck
