#include "harness/campaign/evidence_planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/campaign/gaps.h"
#include "harness/campaign/unknown_reason.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kAttemptsAtRequired = 40;
constexpr std::uint64_t kAttemptsAfterSeeds = 12;
// Looking costs as much as a fast run, so after so many runs the intervals grow.
constexpr std::uint64_t kRunsBetweenLooks = 16;
// So many small programs come first, since their failures are the easiest to read.
constexpr std::uint64_t kFirstSmallPrograms = 20;
// A default budget goes on until it has one of these. The bugs that need a fault, a rival and the
// right point show in one program of a few hundred.
constexpr std::uint64_t kSmallProgramsMin = 1000;
constexpr std::uint64_t kSmallStepsMin = 45'000;
constexpr std::uint64_t kTriesForAPoint = 50;

/// A table gets a cascade only for a claim that its scripts cannot test, such as `causal-memory`.
bool has_tried_scripts(const MissingEvidence& evidence, const CampaignSummary& summary) {
  return std::ranges::all_of(evidence.aims, [&](const Aim& aim) {
    return aim.goal == Aim::Goal::kCascade || attempts_at(aim, summary) >= kPromptAttempts;
  });
}

bool awaits_point(const Coverage& coverage) {
  return std::ranges::any_of(points_never_true(coverage),
                             [&](const auto& gap) { return !declares_gap(coverage, gap.first); });
}

}  // namespace

void use_default_budget(CampaignOptions& options) {
  options.time = kDefaultTime;
  options.max_time = kDefaultMaxTime;
}

std::vector<EvidencePlanner::Candidate> EvidencePlanner::candidates(const CampaignSummary& all,
                                                                    AimSupport support,
                                                                    Phase phase) const {
  using enum Aim::Goal;
  std::vector<Candidate> found;
  if (support == AimSupport::kNone) return found;
  const bool is_table = support == AimSupport::kScripts;
  const bool is_counted = phase == Phase::kAfterSeeds;
  // A summary lists the methods only after the first run.
  if (is_table && all.runs == 0) found.push_back({{kMap}, 1});
  for (const MissingEvidence& one : missing_evidence(all)) {
    for (Aim aim : one.aims) {
      if (aim.goal == kOneFault) {
        if (is_left_to_long_faults(options_.plan, aim.fault)) continue;
        const bool can_join = faults_of_one_run(options_.plan).contains(aim.fault);
        if (can_join && attempts_at({kFaults}, all) == 0) aim = {kFaults};
      } else if (!is_table) {
        if (is_counted) continue;
        aim = {kCascade};
      } else if (aim.goal == kCascade && !has_tried_scripts(one, all)) {
        continue;
      }
      // Where no single aim is sure to help, ordinary runs are as good.
      const bool persists = one.is_required && one.aims.size() == 1;
      found.push_back({aim, !persists    ? kPromptAttempts
                            : is_counted ? kAttemptsAfterSeeds
                                         : kAttemptsAtRequired});
    }
  }
  const FaultSet unmet = phase == Phase::kOvertime ? faults_with_unmet_writes(all) : FaultSet();
  for (std::uint32_t i = 0; i < unmet.size(); ++i) {
    if (!is_left_to_long_faults(options_.plan, unmet.nth(i)))
      found.push_back({{kOneFault, unmet.nth(i)}, 2 * kPromptAttempts});
  }
  if (is_table && !is_counted && all.overlaps_inside == 0) found.push_back({{kRaces}, 1});
  for (Candidate& one : found) {
    one.aim.attempt = static_cast<std::uint32_t>(attempts_at(one.aim, all));
  }
  std::erase_if(found, [](const Candidate& one) { return one.aim.attempt >= one.attempts_max; });
  return found;
}

EvidencePlanner::Step EvidencePlanner::next(std::uint32_t number, AimSupport support, Phase phase,
                                            CampaignSummary& summary) {
  if (!options_.plans_evidence) return {};
  Job& job = jobs_[number];
  if (const auto began = std::exchange(job.began_without_faults, std::nullopt))
    job.time_without_faults += Clock::now() - *began;
  const bool is_early =
      attempts_at({Aim::Goal::kSmallProgram}, summary) < kFirstSmallPrograms && !options_.runs;
  const bool wants_small = wants_small_program(phase, summary);
  const Step step =
      is_early && wants_small ? Step{} : next_for_evidence(number, support, phase, summary);
  if (step.aimed_seed) return step;
  if (!wants_small) {
    if (support != AimSupport::kScripts || !wants_no_faults(job, phase, summary)) return step;
    job.began_without_faults = Clock::now();
  }
  const Aim::Goal goal = wants_small ? Aim::Goal::kSmallProgram : Aim::Goal::kNoFaults;
  const std::uint64_t made = summary.aimed_runs[Aim{goal}.name()]++;
  return {numbered_seed(goal, made * options_.jobs + number, options_.first_seed + options_.shard)};
}

// A run that starts the store again takes as long as dozens that do not.
bool EvidencePlanner::wants_no_faults(const Job& job, Phase phase,
                                      const CampaignSummary& summary) const {
  constexpr int kShares = 6;
  const bool has_images =
      summary[FaultKind::kCrash].images + summary[FaultKind::kPowerLoss].images > 0;
  if (!has_images || !options_.time || options_.runs || !can_still_hold(summary)) return false;
  return kShares * job.time_without_faults <
         (phase == Phase::kOvertime ? *options_.time : Clock::now() - began_);
}

// Steps do not depend on the load, so a campaign with counted runs always makes the same ones.
bool EvidencePlanner::wants_small_program(Phase phase, const CampaignSummary& summary) const {
  if (!options_.small_programs || summary.runs == 0 || phase == Phase::kAfterSeeds) return false;
  if (options_.runs && (options_.runs == 1 || options_.shards > 1)) return false;
  const Coverage& work = summary.coverage;
  const std::uint64_t made = attempts_at({Aim::Goal::kSmallProgram}, summary);
  // A store without gates has no point to stop at.
  if (made >= kTriesForAPoint && points_in(work.points_seen) == 0) return false;
  // A program that could not run has made no steps.
  if (made > work.small_steps) return false;
  if (made < kFirstSmallPrograms && !options_.runs) return true;
  if (phase == Phase::kOvertime) {
    return can_still_hold(summary) && made * options_.jobs < kSmallProgramsMin &&
           work.small_steps * options_.jobs < kSmallStepsMin;
  }
  return options_.runs ? 2 * work.small_steps <= work.other_steps
                       : work.small_steps <= 2 * work.other_steps;
}

EvidencePlanner::Step EvidencePlanner::next_for_evidence(std::uint32_t number, AimSupport support,
                                                         Phase phase, CampaignSummary& summary) {
  if (phase == Phase::kEarly && (support != AimSupport::kScripts || options_.runs)) return {};
  // One seed alone repeats a run, and counted shards get their evidence together.
  if (options_.runs && (options_.runs == 1 || options_.shards > 1)) return {};
  Job& job = jobs_[number];
  const bool is_extra = phase == Phase::kOvertime || phase == Phase::kAfterSeeds;
  const bool follows_aim = std::exchange(job.has_just_aimed, false);
  if (!is_extra && !follows_aim && summary.runs < job.next_look) return {};
  job.next_look = summary.runs + summary.runs / kRunsBetweenLooks;

  const std::lock_guard lock(mutex_);
  job.summary = summary;
  CampaignSummary all;
  for (const Job& one : jobs_) all.merge(one.summary);
  if (is_extra && !can_still_hold(all)) return {};
  const std::vector<Candidate> open = candidates(all, support, phase);
  if (open.empty()) {
    const bool lacks_evidence =
        std::ranges::any_of(missing_evidence(all), &MissingEvidence::is_required) ||
        // One more run of a cluster takes half a minute, and has only some of the verbs.
        (phase == Phase::kOvertime && !options_.plan.long_faults.in_sequence &&
         !faults_with_unmet_writes(all).empty());
    return {.needs_more_seeds = has_few_runs(all) ||
                                (usual_runs(all) < kRunsToGiveUp && lacks_evidence) ||
                                (phase == Phase::kOvertime && awaits_point(all.coverage))};
  }
  const Aim aim =
      std::ranges::min_element(open, {}, [](const Candidate& one) { return one.aim.attempt; })->aim;
  // An aim that may be hopeless takes turns with the ordinary seeds.
  if (!is_extra && follows_aim && aim.attempt >= kPromptAttempts) return {};
  ++summary.aimed_runs[aim.name()];
  job.summary.aimed_runs = summary.aimed_runs;
  job.has_just_aimed = true;
  return {aimed_seed(aim, options_.first_seed + options_.shard)};
}

void estimate_time_needed(CampaignResult& result, std::chrono::nanoseconds spent) {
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
