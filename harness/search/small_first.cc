#include "harness/search/small_first.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/campaign/evidence.h"
#include "harness/search/search.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

constexpr std::int64_t kTimeOneIn = 20;
constexpr std::uint64_t kRunsOneIn = 5;  // a small run costs a quarter of a usual one, or less
constexpr std::uint64_t kSmallRunsMax = 2000;
constexpr std::uint32_t kSmallCalls = 5;
constexpr std::uint32_t kSmallEvents = 12;
// A simulated program makes few runs in a second, and its races show soonest on one key.
constexpr std::int64_t kSimulatedTimeOneIn = 5;
constexpr std::uint64_t kSimulatedRunsPerProgram = 200;
constexpr std::uint32_t kSimulatedSmallEvents = 8;

CampaignOptions first_moments(const CampaignOptions& options, bool simulated) {
  CampaignOptions first = options;
  first.jobs = 1;
  first.shards = 1;
  first.on_violation = OnViolation::kStop;
  if (options.progress) {
    first.progress = [show = options.progress](CampaignProgress progress) {
      progress.stage = kSmallFirstStage;
      progress.left.reset();
      show(progress);
    };
  }
  first.so_far = nullptr;
  first.earlier = nullptr;
  first.keeps_unknown_runs = false;
  first.plans_evidence = false;
  first.runs = options.runs
                   ? std::clamp<std::uint64_t>(*options.runs / kRunsOneIn, 1, kSmallRunsMax)
                   : kSmallRunsMax;
  if (options.time) first.time = *options.time / (simulated ? kSimulatedTimeOneIn : kTimeOneIn);
  return first;
}

// A backend that cannot be searched, one that waits by yielding for instance, may well be fuzzed.
CampaignResult run_small_programs(CampaignOptions options, bool simulated, SmallFirst& first) {
  options.plan.clients = std::min(options.plan.clients, 2U);
  options.plan.topics = std::min(options.plan.topics, 2U);
  SearchScope scope{.calls = kSmallCalls, .resumes = false, .runs_max = options.runs};
  if (simulated) scope.runs_per_program = kSimulatedRunsPerProgram;
  Attempt<SearchResult> searched = search_every_interleaving(options, scope);
  if (!searched || searched->campaign.failure) {
    const std::string why = searched ? searched->campaign.failure->text : searched.error().text;
    first.problem = why.substr(0, why.find('\n'));
    return {};
  }
  first.programs = searched->tally.all.done;
  first.interleavings = searched->tally.all.explored.interleavings;
  return std::move(searched->campaign);
}

CampaignResult run_small_plans(CampaignOptions options, bool simulated, SmallFirst& first) {
  const std::uint32_t events = simulated ? kSimulatedSmallEvents : kSmallEvents;
  if (options.plan.events <= events) return {};
  first.events = options.plan.events = events;
  if (std::optional<Variety>& variety = options.plan.variety) {
    variety->events = false;
    if (simulated) variety->keys = variety->sizes = variety->values = variety->bursts = false;
  }
  CampaignResult result = run_campaign(options);
  first.plans = result.summary.runs;
  return result;
}

// Adds the one violation of `early` to a campaign that kept going.
void take_over(CampaignResult early, CampaignResult& result) {
  result.summary.merge(early.summary);
  result.verdict = early.verdict;
  for (std::string& problem : early.problems) result.problems.push_back(std::move(problem));
  FoundViolation& found = early.found.front();
  bool says_more = false;
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    if (!result.examples[i].seeds.empty() || early.examples[i].seeds.empty()) continue;
    result.examples[i] = std::move(early.examples[i]);
    says_more = true;
  }
  const auto same =
      std::ranges::find(result.found, found.fingerprint, &FoundViolation::fingerprint);
  if (says_more || same == result.found.end()) {
    result.found.push_back(std::move(found));
  } else {
    same->runs += found.runs;
  }
}

}  // namespace

std::string SmallFirst::text() const {
  if (is_in_summary) return {};
  std::string line = fmt::format("  small first          {} of small programs",
                                 counted(interleavings, "interleaving"));
  if (!problem.empty()) line += " (given up at " + problem + ")";
  if (plans > 0) line += fmt::format(", then {} of {} events", counted(plans, "plan"), events);
  return line + (broke ? ": one broke\n" : "\n");
}

OpenedCampaign run_small_first(const CampaignOptions& options, bool simulated) {
  const auto began = std::chrono::steady_clock::now();
  OpenedCampaign opened;
  const bool has_stopped = options.earlier != nullptr && !options.earlier->found.empty() &&
                           options.on_violation == OnViolation::kStop;
  if (options.small_programs) {
    opened.campaign = run_campaign(options);
    opened.first.is_in_summary = true;
    opened.first.programs = opened.first.interleavings =
        attempts_at({KindOfRun::kSmallProgram}, opened.campaign.summary);
    opened.first.broke =
        std::ranges::any_of(opened.campaign.found, [](const FoundViolation& found) {
          return target_of(found.seed) == Target{KindOfRun::kSmallProgram};
        });
    return opened;
  }
  if (has_stopped) return {run_campaign(options)};
  CampaignResult early =
      run_small_programs(first_moments(options, simulated), simulated, opened.first);
  if (early.found.empty())
    early = run_small_plans(first_moments(options, simulated), simulated, opened.first);
  opened.first.broke = !early.found.empty();
  if (early.failure || (opened.first.broke && options.on_violation == OnViolation::kStop)) {
    opened.campaign = std::move(early);
    return opened;
  }
  // Shrinking what was found is no part of the time.
  const std::chrono::nanoseconds spent =
      opened.first.broke ? early.elapsed : std::chrono::steady_clock::now() - began;
  CampaignOptions rest = options;
  if (rest.time) *rest.time -= std::min(spent, *rest.time / 2);
  opened.campaign = run_campaign(rest);
  opened.campaign.elapsed += spent;
  if (opened.first.broke) take_over(std::move(early), opened.campaign);
  return opened;
}

}  // namespace causalcheck
