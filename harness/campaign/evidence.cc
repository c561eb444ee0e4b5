#include "harness/campaign/evidence.h"

#include <algorithm>
#include <bit>

#include "checker/visible.h"
#include "harness/campaign/gaps.h"
#include "harness/campaign/unknown_reason.h"
#include "harness/report/summary/coverage_text.h"
#include "harness/run/decided_calls.h"

namespace causalcheck {
namespace {

Target target_of_method(const std::string& method) {
  using enum KindOfRun;
  if (method == kNamespaceMethod) return {kNamespaceTour};
  const ApiVerb verb = verb_of_method(method);
  if (verb == ApiVerb::kIncrement) return {kCounterTour};
  if (verb == ApiVerb::kClose) return {kRace};
  if (verb == ApiVerb::kOperation) return {kOperationTour};
  if (opens_watch(verb)) return {kWatchTour};
  return {row_of(verb).reach == ApiReach::kQueue ? kQueueTour : kTour};
}

void add_missing_results(const CampaignSummary& summary, std::vector<MissingEvidence>& all) {
  const Coverage& coverage = summary.coverage;
  const auto add = [&](const std::string& gap, const Target& target) {
    const bool is_declared = declares_gap(coverage, visible(gap));
    if (is_declared && attempts_at(target, summary) > 0) return;
    all.push_back({visible(gap), {target}, coverage.is_strict && !is_declared});
  };
  for (const std::string& method : undecided_methods(coverage))
    add(method, target_of_method(method));
  for (const auto& [choice, results] : coverage.decided_by_option) {
    if (results == 0) add(choice, {KindOfRun::kOptionTour});
  }
  if (!coverage.is_strict) return;
  // The optional calls of cascades.
  for (const Untested& line : undeclared_gaps(summary)) {
    const bool is_uncalled = line.id == "never-called" && coverage.decided.empty();
    if (!is_uncalled && line.id != "call-type") continue;
    for (const std::string& gap : line.gaps) add(gap, {KindOfRun::kCascade});
  }
}

void add_missing_faults(const CampaignSummary& summary, std::vector<MissingEvidence>& all) {
  for (const auto& [name, tally] : summary.asked_faults()) {
    if (tally.hit > 0 || has_nothing_to_hit(name, summary)) continue;
    all.push_back({"the fault " + name});
    if (const auto kind = parse_fault_kind(name))
      all.back().targets = {{KindOfRun::kEachFault, *kind}};
  }
}

std::vector<Target> targets_of_guarantee(const CampaignSummary& summary, Guarantee id) {
  using enum KindOfRun;
  if (is_isolation_level(id)) return {{kTransactions}, {kCascade}};
  // A link may not show in time, so a replicated table can need many runs to complete a chain.
  if (id == Guarantee::kCausal && summary[id].named) return {{kChains}};
  return {{kRace}, {kChains}, {kCascade}};
}

void add_missing_checks(const CampaignSummary& summary, std::vector<MissingEvidence>& all) {
  for (const Guarantee id : all_guarantees()) {
    if (is_unexercised(summary, id) || !why_partly_checked(summary, id).empty()) {
      all.push_back(
          {"the guarantee " + std::string(to_string(id)), targets_of_guarantee(summary, id)});
    }
  }
  if (summary.runs == 0 || (summary.clients == 1 && summary.vacuous == summary.runs)) return;
  if (summary.vacuous == summary.runs) {
    all.push_back({"reads of another client's writes", {{KindOfRun::kCascade}}});
  }
  if (summary.interleaves && summary.switches_inside == 0 && summary.clients > 1 &&
      !summary.coverage.has_one_client) {
    all.push_back({"races inside a call", {{KindOfRun::kRace}}});
  }
}

}  // namespace

std::vector<MissingEvidence> missing_evidence(const CampaignSummary& summary) {
  std::vector<MissingEvidence> all;
  add_missing_results(summary, all);
  add_missing_faults(summary, all);
  add_missing_checks(summary, all);
  return all;
}

bool has_nothing_to_hit(const std::string& fault, const CampaignSummary& summary) {
  const std::optional<FaultKind> kind = parse_fault_kind(fault);
  return summary.coverage.node_calls > 0 && summary.coverage.node_messages == 0 &&
         kind != FaultKind::kPause && kind != FaultKind::kCrash;
}

std::uint64_t attempts_at(const Target& target, const CampaignSummary& summary) {
  const auto found = summary.aimed_runs.find(target.name());
  return found == summary.aimed_runs.end() ? 0 : found->second;
}

FaultSet faults_with_unmet_writes(const CampaignSummary& summary) {
  // A queue may deliver any message again after a fault, so nothing decides an ack or a nack then.
  const auto can_meet = [](const std::string& name) {
    const ApiVerb verb = verb_of_method(name);
    return row_of(verb).writes && verb != ApiVerb::kAck && verb != ApiVerb::kNack;
  };
  FaultSet kinds;
  for (const auto& [fault, verbs] : unmet_verbs(summary.coverage)) {
    const std::optional<FaultKind> kind = parse_fault_kind(fault);
    // After corruption, any write may be lost. A slow disk only prepares another fault.
    if (kind && kind != FaultKind::kCorruption && kind != FaultKind::kSlowDisk &&
        std::ranges::any_of(verbs, can_meet))
      kinds.insert(*kind);
  }
  return kinds;
}

std::uint64_t usual_runs(const CampaignSummary& summary) {
  const auto calm = summary.kinds.find(std::string(to_string(KindOfRun::kNoFaults)));
  const std::uint64_t short_runs = attempts_at({KindOfRun::kSmallProgram}, summary) +
                                   (calm == summary.kinds.end() ? 0 : calm->second.runs);
  return summary.runs - std::min(summary.runs, short_runs);
}

std::uint64_t points_in(const std::map<std::string, std::uint64_t>& masks) {
  std::uint64_t points = 0;
  for (const auto& [method, mask] : masks)
    points += static_cast<std::uint64_t>(std::popcount(mask));
  return points;
}

bool has_few_runs(const CampaignSummary& summary) {
  std::uint64_t images = 0;
  std::uint64_t disk_faults = 0;
  for (const FaultKind kind : {FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kIoError}) {
    images += summary[kind].images;
    disk_faults += summary[kind].hit;
  }
  if (images >= kImagesOfAFolderMin && disk_faults >= kDiskFaultsOfAFolderMin) return false;
  return usual_runs(summary) < kRunsOfATableMin && !summary.coverage.api_calls.empty() &&
         summary.long_faults == LongFaultTally{};
}

std::vector<std::string> methods_out_of_time(const CampaignSummary& summary) {
  std::vector<std::string> methods;
  if (!summary.ran_out_of_time) return methods;
  for (const std::string& method : undecided_methods(summary.coverage)) {
    const bool has_had_its_chance =
        summary.coverage.api_calls.contains(method) ||
        attempts_at(target_of_method(method), summary) >= kPromptAttempts;
    if (has_had_its_chance || declares_gap(summary.coverage, visible(method))) continue;
    methods.push_back(visible(method));
  }
  return methods;
}

std::vector<std::string> untested_for_lack_of_time(const CampaignSummary& summary) {
  if (!summary.ran_out_of_time || !can_still_hold(summary)) return {};
  std::vector<std::string> untested = methods_out_of_time(summary);
  if (usual_runs(summary) >= kRunsToGiveUp) return untested;
  for (const MissingEvidence& one : missing_evidence(summary)) {
    const bool is_gap = std::ranges::any_of(one.targets, [&](const Target& target) {
      return is_tour(target.kind) && target.kind != KindOfRun::kOptionTour &&
             attempts_at(target, summary) >= kPromptAttempts;
    });
    if (one.is_required && !is_gap && std::ranges::count(untested, one.what) == 0) {
      untested.push_back(one.what);
    }
  }
  return untested;
}

std::optional<std::chrono::seconds> time_for_evidence(const CampaignSummary& summary,
                                                      std::chrono::nanoseconds spent) {
  constexpr std::int64_t kRunsOfAnItem = 2;
  const auto items = std::ssize(untested_for_lack_of_time(summary));
  if (items == 0 || summary.runs == 0) return std::nullopt;
  const auto of_one_run = spent / static_cast<std::int64_t>(summary.runs);
  return std::chrono::ceil<std::chrono::seconds>(of_one_run * kRunsOfAnItem * (items + 1));
}

}  // namespace causalcheck
