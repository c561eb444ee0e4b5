#include "harness/campaign/planner/wanted_targets.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "harness/campaign/evidence.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/unknown_reason.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kAttemptsAtRequired = 40;
constexpr std::uint64_t kAttemptsAfterSeeds = 12;
constexpr std::uint64_t kFirstSmallPrograms = 20;
// A default budget goes on until it has one of these. The bugs that need a fault, a rival and the
// right point show in one program of a few hundred.
constexpr std::uint64_t kSmallProgramsMin = 1000;
constexpr std::uint64_t kSmallStepsMin = 45'000;
constexpr std::uint64_t kTriesForAPoint = 50;

struct WantedTarget {
  Target target{};
  std::uint64_t attempts_max = 0;
};

/// A table gets a cascade only for a claim that its scripts cannot test, such as `causal-memory`.
bool has_tried_scripts(const MissingEvidence& evidence, const CampaignSummary& summary) {
  return std::ranges::all_of(evidence.targets, [&](const Target& target) {
    return target.kind == KindOfRun::kCascade || attempts_at(target, summary) >= kPromptAttempts;
  });
}

bool awaits_point(const Coverage& coverage) {
  return std::ranges::any_of(points_never_true(coverage),
                             [&](const auto& gap) { return !declares_gap(coverage, gap.first); });
}

/// A sync engine has no targeted runs, so only more seeds reach its other documents and edits.
bool awaits_document(const CampaignSummary& summary) {
  const Coverage& coverage = summary.coverage;
  return summary.clients == 0 && std::ranges::any_of(coverage.decided_by_option, [&](auto& one) {
           return one.second == 0 && !declares_gap(coverage, one.first);
         });
}

std::vector<WantedTarget> for_missing_evidence(const PlanOptions& options,
                                               const CampaignSummary& summary, bool is_table,
                                               bool is_counted) {
  using enum KindOfRun;
  std::vector<WantedTarget> found;
  for (const MissingEvidence& one : missing_evidence(summary)) {
    for (Target target : one.targets) {
      if (target.fault) {
        if (is_left_to_long_faults(options, *target.fault)) continue;
        const bool can_join = faults_of_one_run(options).contains(*target.fault);
        if (can_join && attempts_at({kEachFault}, summary) == 0) target = {kEachFault};
      } else if (!is_table) {
        if (is_counted) continue;
        target = {kCascade};
      } else if (target.kind == kCascade && !has_tried_scripts(one, summary)) {
        continue;
      }
      // Where no single target is sure to help, ordinary runs are as good.
      const bool persists = one.is_required && one.targets.size() == 1;
      found.push_back({target, !persists    ? kPromptAttempts
                               : is_counted ? kAttemptsAfterSeeds
                                            : kAttemptsAtRequired});
    }
  }
  return found;
}

std::optional<Target> with_fewest_attempts(std::vector<WantedTarget> found,
                                           const CampaignSummary& summary) {
  const auto attempts = [&](const WantedTarget& one) { return attempts_at(one.target, summary); };
  std::erase_if(found, [&](const WantedTarget& one) { return attempts(one) >= one.attempts_max; });
  if (found.empty()) return std::nullopt;
  return std::ranges::min_element(found, {}, attempts)->target;
}

}  // namespace

std::optional<Target> wanted_target(const PlanOptions& options, const CampaignSummary& summary,
                                    TargetSupport support, BudgetPhase phase, bool can_race) {
  using enum KindOfRun;
  if (support == TargetSupport::kNone) return std::nullopt;
  const bool is_table = support == TargetSupport::kScripts;
  // A summary lists the methods only after the first run.
  if (is_table && summary.runs == 0 && attempts_at({kTour}, summary) == 0) return Target{kTour};
  std::vector<WantedTarget> found =
      for_missing_evidence(options, summary, is_table, phase == BudgetPhase::kAfterSeeds);
  // Only luck makes a point true, and a strict test must not fail for want of it.
  if (phase == BudgetPhase::kAfterSeeds && summary.coverage.is_strict &&
      awaits_point(summary.coverage))
    found.push_back(
        {{kMap}, options.long_faults.in_sequence ? kPromptAttempts : kAttemptsAtRequired});
  if (can_race && summary.overlaps_inside == 0) found.push_back({{kRace}, 1});
  return with_fewest_attempts(std::move(found), summary);
}

std::optional<Target> target_for_unmet_writes(const PlanOptions& options,
                                              const CampaignSummary& summary) {
  std::vector<WantedTarget> found;
  const FaultSet unmet = faults_with_unmet_writes(summary);
  for (std::uint32_t i = 0; i < unmet.size(); ++i) {
    if (!is_left_to_long_faults(options, unmet.nth(i)))
      found.push_back({{KindOfRun::kEachFault, unmet.nth(i)}, 2 * kPromptAttempts});
  }
  return with_fewest_attempts(std::move(found), summary);
}

bool wants_more_seeds(const PlanOptions& options, const CampaignSummary& summary,
                      BudgetPhase phase) {
  const bool is_overtime = phase == BudgetPhase::kOvertime;
  const bool lacks_evidence =
      std::ranges::any_of(missing_evidence(summary), &MissingEvidence::is_required) ||
      (is_overtime && awaits_document(summary)) ||
      // One more run of a cluster takes half a minute, and has only some of the verbs.
      (is_overtime && !options.long_faults.in_sequence &&
       !faults_with_unmet_writes(summary).empty());
  return has_few_runs(summary) || (usual_runs(summary) < kRunsToGiveUp && lacks_evidence) ||
         (is_overtime && awaits_point(summary.coverage));
}

bool lacks_first_small_programs(const CampaignOptions& options, const CampaignSummary& summary) {
  return !options.runs && attempts_at({KindOfRun::kSmallProgram}, summary) < kFirstSmallPrograms;
}

bool wants_small_program(const CampaignOptions& options, const CampaignSummary& summary,
                         BudgetPhase phase) {
  if (!options.small_programs || summary.runs == 0 || phase == BudgetPhase::kAfterSeeds)
    return false;
  const Coverage& work = summary.coverage;
  const std::uint64_t made = attempts_at({KindOfRun::kSmallProgram}, summary);
  // A store without gates has no point to stop at.
  if (made >= kTriesForAPoint && points_in(work.points_seen) == 0) return false;
  // A program that could not run has made no steps.
  if (made > work.small_steps) return false;
  if (lacks_first_small_programs(options, summary)) return true;
  if (phase == BudgetPhase::kOvertime) {
    return is_worth_more_runs(summary) && made * options.jobs < kSmallProgramsMin &&
           work.small_steps * options.jobs < kSmallStepsMin;
  }
  return are_small_programs_behind(options, summary);
}

bool are_small_programs_behind(const CampaignOptions& options, const CampaignSummary& summary) {
  const Coverage& work = summary.coverage;
  // They come on top of a count, and so get less of it.
  return options.runs ? 2 * work.small_steps <= work.other_steps
                      : work.small_steps <= 2 * work.other_steps;
}

}  // namespace causalcheck
