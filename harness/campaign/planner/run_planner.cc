#include "harness/campaign/planner/run_planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "harness/campaign/evidence.h"
#include "harness/campaign/unknown_reason.h"
#include "harness/support/text/words.h"
#include "harness/workload/disk/site_ledger.h"

namespace causalcheck {
namespace {

using PlannedAction = RunPlanner::Step::Action;

// Looking costs as much as a fast run, so after so many runs the intervals grow.
constexpr std::uint64_t kRunsBetweenLooks = 16;
constexpr int kKindsAtScale = 3;
constexpr std::uint64_t kSeedsPerSweepOfNodes = 8;
constexpr Time kTimeOfAnySeed = std::chrono::seconds(2);
constexpr Time kHeadStartMax = std::chrono::seconds(1);

}  // namespace

RunPlanner::RunPlanner(const CampaignOptions& options, const WorkClock& clock, bool is_guided)
    : options_(options), clock_(clock), is_guided_(is_guided), jobs_(options.jobs) {}

// Trial calls take nothing from a default budget, and at most half of a time that is set.
bool RunPlanner::is_late() const {
  if (!options_.time) return false;
  const Time trials = time_in_trials_;
  if (options_.max_time && clock_.elapsed() >= *options_.max_time) return true;
  return clock_.work() >= (options_.max_time
                               ? trials + *options_.time
                               : std::max(*options_.time, trials + *options_.time / 2));
}

BudgetPhase RunPlanner::phase(bool has_seeds) const {
  if (!has_seeds) return BudgetPhase::kAfterSeeds;
  if (has_begun_ && is_late()) return BudgetPhase::kOvertime;
  return !options_.time || clock_.work() < *options_.time / 4 ? BudgetPhase::kEarly
                                                              : BudgetPhase::kUnderWay;
}

// One seed alone repeats a run, and counted shards get their evidence together.
bool RunPlanner::makes_targeted_runs() const {
  return options_.plans_evidence && !is_guided_ && options_.plan.kind.empty() &&
         !(options_.runs && (options_.runs == 1 || options_.shards > 1));
}

RunPlanner::Step RunPlanner::next(std::uint32_t number, const PlannedWorker& worker, bool has_seeds,
                                  CampaignSummary& summary) {
  const bool is_out_of_time =
      has_begun_ && is_late() && !(options_.max_time && clock_.elapsed() < *options_.max_time);
  Step step{PlannedAction::kOutOfTime};
  if (!is_out_of_time) {
    step = plan_step(number, worker, phase(has_seeds), summary);
  } else if (has_seeds && ordinary_seeds_ == 0) {
    step = {PlannedAction::kNextSeed};
  }
  has_begun_ = true;
  if (step.action == PlannedAction::kNextSeed) ++ordinary_seeds_;
  if (worker.pace == nullptr) return step;
  // Long scripts wait during the first runs, and while short ones make up the minimum of runs.
  const bool prefers_short = step.kind && is_short_script(*step.kind) &&
                             usual_runs(summary) < kRunsOfATableMin &&
                             (clock_.work() - time_in_trials() < *options_.time / 5 || is_late());
  worker.pace->follow(clock_);
  worker.pace->begin_seed(time_of_seed(step), prefers_short);
  return step;
}

RunPlanner::Step RunPlanner::plan_step(std::uint32_t number, const PlannedWorker& worker,
                                       BudgetPhase phase, CampaignSummary& summary) {
  Job& job = jobs_[number];
  const bool is_over = phase == BudgetPhase::kOvertime;
  const bool wants_small = makes_targeted_runs() && wants_small_program(options_, summary, phase);
  const auto run_for = [&](const Target& target, std::optional<std::uint64_t> turn) -> Step {
    const std::uint64_t own = summary.aimed_runs[target.name()]++;
    return {PlannedAction::kTargetedRun,
            targeted_seed(target, turn.value_or(own * options_.jobs + number),
                          options_.first_seed + options_.shard),
            target.kind == KindOfRun::kSweep ? std::optional(target.kind) : std::nullopt};
  };
  // A program's second run counts as aimed too, and must not take the turn of the next one.
  const auto small_program = [&] {
    const Target small{KindOfRun::kSmallProgram};
    const std::uint64_t own = job.small_programs.value_or(attempts_at(small, summary));
    job.small_programs = own + 1;
    return run_for(small, own * options_.jobs + number);
  };
  if (wants_small && lacks_first_small_programs(options_, summary)) return small_program();
  Evidence evidence;
  if (makes_targeted_runs()) evidence = look_at_evidence(job, worker, phase, summary);
  if (evidence.target && !evidence.can_wait) return run_for(*evidence.target, evidence.turn);
  if (wants_small && are_small_programs_behind(options_, summary)) return small_program();
  if (makes_targeted_runs() && evidence.is_worth_runs && worker.deck != nullptr &&
      worker.deck->sweeps_nodes() && is_sweep_of_nodes_due(phase))
    return run_for({KindOfRun::kSweep}, sweeps_of_nodes_++);
  if (phase == BudgetPhase::kAfterSeeds) return {};

  // For a slow store the cap may come soon, so the kinds that are owed go before the rest.
  if (wants_small) evidence.wants_seeds = false;
  const Step step = choose_seed(job, worker.deck, is_over, evidence, summary);
  if (step.action != PlannedAction::kEnd) return step;
  if (evidence.target) return run_for(*evidence.target, evidence.turn);
  if (wants_small) return small_program();
  if (!evidence.is_worth_runs || !options_.plans_evidence || worker.sites == nullptr) return step;
  for (const std::uint64_t seed : worker.sites->seeds_that_owe()) {
    if (job.resumed.insert(seed).second) return {PlannedAction::kTargetedRun, seed};
  }
  return step;
}

// One run of a sweep may take a minute, so in a default budget it comes after the ordinary seeds.
bool RunPlanner::is_sweep_of_nodes_due(BudgetPhase phase) const {
  if (phase == BudgetPhase::kEarly || (phase == BudgetPhase::kUnderWay && options_.max_time))
    return false;
  const std::uint64_t earned =
      phase == BudgetPhase::kOvertime ? 0 : ordinary_seeds_ / kSeedsPerSweepOfNodes;
  return sweeps_of_nodes_ < std::max<std::uint64_t>(earned, options_.runs ? 0 : 1);
}

RunPlanner::Evidence RunPlanner::look_at_evidence(Job& job, const PlannedWorker& worker,
                                                  BudgetPhase phase,
                                                  const CampaignSummary& summary) {
  if (phase == BudgetPhase::kEarly && (worker.targets != TargetSupport::kScripts || options_.runs))
    return {};
  const bool is_extra = phase == BudgetPhase::kOvertime || phase == BudgetPhase::kAfterSeeds;
  const bool follows_target = std::exchange(job.follows_target, false);
  if (!is_extra && !follows_target && summary.runs < job.next_look) return {};
  job.next_look = summary.runs + summary.runs / kRunsBetweenLooks;

  const std::lock_guard lock(mutex_);
  job.summary = summary;
  CampaignSummary all;
  for (const Job& one : jobs_) all.merge(one.summary);
  if (is_extra && !is_worth_more_runs(all)) return {.is_worth_runs = false};
  std::optional<Target> target = wanted_target(options_.plan, all, worker.targets, phase,
                                               worker.deck != nullptr && worker.deck->can_race());
  const bool can_wait =
      !target && phase == BudgetPhase::kOvertime && worker.targets != TargetSupport::kNone;
  if (can_wait) target = target_for_unmet_writes(options_.plan, all);
  if (!target) {
    return {.wants_seeds = wants_more_seeds(options_.plan, all, phase),
            .wants_short_runs = is_extra && has_few_runs(all)};
  }
  const std::uint64_t turn = attempts_at(*target, all);
  // A target that may be hopeless takes turns with the ordinary seeds.
  if (!is_extra && follows_target && turn >= kPromptAttempts) return {};
  ++job.summary.aimed_runs[target->name()];
  job.follows_target = true;
  return {.target = target, .turn = turn, .can_wait = can_wait};
}

RunPlanner::Step RunPlanner::choose_seed(Job& job, const KindDeck* deck, bool is_over,
                                         const Evidence& evidence, const CampaignSummary& summary) {
  const bool goes_on = !is_over || evidence.wants_seeds || ordinary_seeds_ == 0;
  const bool may_leave_out_seeds =
      options_.time && !options_.runs && options_.plan.long_faults.one_in == 0;
  if (!may_leave_out_seeds || deck == nullptr || deck->cards().empty())
    return {goes_on ? PlannedAction::kNextSeed : PlannedAction::kEnd};

  const std::lock_guard lock(mutex_);
  if (!shares_)
    shares_.emplace(deck_.emplace(*deck), earlier_, std::min(*options_.time / 10, kHeadStartMax));
  if (is_over && evidence.is_worth_runs && options_.plans_evidence) {
    // Small programs have taken two thirds of the work.
    job.kind = shares_->next_owed(*options_.time / (summary.coverage.small_steps > 0 ? 3 : 1));
  }
  if (!job.kind && !goes_on) return {};
  if (!job.kind) job.kind = shares_->next(evidence.wants_short_runs);
  shares_->begin_seed(*job.kind);
  return {.action = PlannedAction::kNextSeed, .kind = job.kind, .deck = &*deck_};
}

// A soak run or a sweep of errors takes as long as it is given, so it gets what its kind will soon
// be behind. Early in a campaign, a longer one would delay what short runs find at once.
std::optional<Time> RunPlanner::time_of_seed(const Step& step) {
  if (!options_.time) return std::nullopt;
  // A sweep of nodes takes half as long as the ordinary seeds before it.
  if (step.action != PlannedAction::kNextSeed) {
    if (step.kind != KindOfRun::kSweep) return std::nullopt;
    return (clock_.work() - time_in_trials()) / static_cast<int>(ordinary_seeds_ + 1) *
           static_cast<int>(std::min(ordinary_seeds_.load(), kSeedsPerSweepOfNodes)) / 2;
  }
  const Time work = clock_.work() - time_in_trials();
  Time time = *options_.time - work;
  if (step.kind && is_at_scale(*step.kind) && options_.max_time)
    time = (*options_.max_time - clock_.elapsed()) / kKindsAtScale;
  if (step.kind == KindOfRun::kLife || step.kind == KindOfRun::kNoFaults ||
      step.kind == KindOfRun::kSweep) {
    const Time soon = std::min(2 * (work + kTimeOfAnySeed), *options_.time);
    const std::lock_guard lock(mutex_);
    time = shares_->lack_of(*step.kind, soon * options_.jobs) / options_.jobs;
  }
  return std::max(time, kTimeOfAnySeed);
}

void RunPlanner::end_step(std::uint32_t number, const PlannedWorker& worker, bool has_run) {
  if (worker.pace == nullptr) return;
  time_in_trials_ = std::max(time_in_trials(), worker.pace->time_in_trials());
  if (const std::optional<KindOfRun> kind = std::exchange(jobs_[number].kind, std::nullopt)) {
    const std::lock_guard lock(mutex_);
    shares_->end_seed(*kind, worker.pace->spent_on_seed(), has_run);
  }
}

void estimate_time_needed(CampaignResult& result, Time spent) {
  const auto more = time_for_evidence(result.summary, spent);
  if (!more || result.verdict.verdict != Verdict::kUnknown) return;
  result.time_needed = *more;
  std::string& why = result.verdict.why;
  // A gap that more time closes should not be declared.
  if (const auto reason = unknown_reason(result.summary);
      reason && reason->cause == UnknownReason::Cause::kGaps) {
    why = "the time ended before these were tested: " +
          listed(untested_for_lack_of_time(result.summary));
  }
  why += fmt::format("; it needs about {} s more, so use --time {}s", more->count(),
                     std::chrono::ceil<std::chrono::seconds>(result.elapsed + *more).count());
}

}  // namespace causalcheck
