#include "harness/campaign/replay/afresh.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "checker/checker.h"
#include "harness/campaign/replay/from_files.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/replay/watched_runner.h"
#include "harness/shrink/replay/classes.h"
#include "harness/store/backend_powers.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/server_logs.h"
#include "harness/store/speaks_exec.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {
namespace {

// A slow server is not asked ten times.
constexpr std::chrono::seconds kReplayTime{5};
// A failure that is known to be rare, or needs a failover, gets so many times as long to come back
// once.
constexpr int kRareReplayTimes = 4;

// A run fails if it shows one of `classes`: on threads, chance decides among those of one cause.
// `artifact`, unless it is empty or has some, gets a cluster's logs of the first such run. `bytes`
// is the recorded history as a file.
Attempt<FreshReplays> replay_on_new_backend(const CampaignOptions& options, const Plan& plan,
                                            const History* recorded,
                                            const std::set<std::string>& classes,
                                            const std::string& artifact = {},
                                            const std::optional<std::string>& bytes = {}) {
  Result<std::unique_ptr<Backend>> backend = options.make_backend();
  if (!backend) return Refusal::because(backend.error().text);
  const bool has_no_past =
      powers_of(**backend).folder != nullptr || (*backend)->declare().starts_afresh;
  if (auto* const program = dynamic_cast<SpeaksExec*>(backend->get())) {
    program->expect(SpeaksExec::Expected::kError);
  }
  std::error_code unreadable;
  const bool keeps_logs = dynamic_cast<OwnsCluster*>(backend->get()) != nullptr &&
                          !artifact.empty() &&
                          !std::filesystem::exists(artifact + "/servers", unreadable);
  const OwnsServers* const servers = powers_of(**backend).servers;
  WatchedRunner fresh(*std::move(backend), options, "again");
  const auto began = std::chrono::steady_clock::now();
  Simulated* const simulation = fresh.runner().simulation();
  if (simulation != nullptr) simulation->trace();
  FreshReplays came;
  came.has_no_past = has_no_past;
  came.can_lag = !fresh.runner().nodes_that_can_lag().empty();
  Replays& replays = came.replays;
  const auto tries = [&] {
    return came.has_diverged ? kReplaysOnThreads : times_again(fresh.runner(), plan);
  };
  while (replays.tries < tries() && !fresh.runner().abandoned()) {
    if (options.stopped()) break;
    const bool is_rare = (plan.tries > 0 || has_long_fault(plan)) && replays.fails == 0;
    // A failure is replayed as recorded, and at most twice when it is shrunk.
    const auto limit = std::min<std::chrono::nanoseconds>(
        (is_rare ? kRareReplayTimes : 1) * kReplayTime, options.confirm_time / 4);
    if (replays.tries > 0 && std::chrono::steady_clock::now() - began > limit) break;
    const RunResult run = fresh.again(plan, recorded);
    const bool fails = !run.failure && shows_any(classes, run);
    if (bytes && fresh.runner().has_seeded_threads() && !options.stopped() &&
        to_jsonl(fresh.runner().history_file(plan)) != *bytes)
      came.has_diverged = true;
    if (replays.tries == 0) came.at_once = fails;
    came.by_chance = came.by_chance || (!fails && replays.fails > 0);
    ++replays.tries;
    if (simulation != nullptr && (fails || replays.fails == 0)) came.steps = simulation->steps();
    if (!fails || ++replays.fails > 1 || !keeps_logs) continue;
    if (const auto kept = write_server_logs(artifact, servers->server_logs()); !kept)
      return kept.error();
  }
  return came;
}

}  // namespace

Attempt<FreshReplays> replay_afresh(const CampaignOptions& options, const Plan& plan,
                                    const History* recorded, std::string_view kind) {
  std::set<std::string> classes{std::string(kind)};
  if (recorded != nullptr) classes.merge(classes_of(check(*recorded, options.grounding)));
  return replay_on_new_backend(options, plan, recorded, classes);
}

Attempt<FreshReplays> replay_from_files(const CampaignOptions& options, const std::string& folder,
                                        const Plan& plan, const HistoryFile* history,
                                        std::string_view kind) {
  const Attempt<Recorded> saved =
      folder.empty() ? recorded_in("the failing run",
                                   history != nullptr ? to_jsonl(*history) : plan_to_json(plan))
                     : recorded_at(folder);
  if (!saved) return saved.error();
  const RunnerOptions how = saved->checked_alike(judged_as(options, {}));
  std::set<std::string> classes = saved->classes(how);
  classes.emplace(kind);
  CampaignOptions as_saved = options;
  as_saved.settings = how.settings;
  // A copy of the maker would start with a copy of its state.
  as_saved.make_backend = [&options] { return options.make_backend(); };
  return replay_on_new_backend(as_saved, saved->plan, saved->calls(), classes, folder,
                               saved->history);
}

FreshSeeds run_afresh(const CampaignOptions& options, const SeedRange& seeds, std::string_view kind,
                      std::chrono::nanoseconds time) {
  CampaignOptions again;
  again.plan = options.plan;
  again.make_backend = options.make_backend;
  again.first_seed = seeds.first;
  again.runs = seeds.last - seeds.first + 1;
  if (time.count() > 0) again.time = time;
  again.settings = options.settings;
  again.grounding = options.grounding;
  again.known = options.known;
  again.times = options.times;
  again.stop = options.stop;
  again.limits = options.limits;
  again.run_limit = options.run_limit;
  again.stuck_after = options.stuck_after;
  const CampaignResult result = run_campaign(again);
  FreshSeeds came;
  if (!result.found.empty()) {
    came.broke = result.found.front().seed;
    came.same_kind =
        result.found.front().fingerprint == kind || result.found.front().replays_as() == kind;
  } else {
    came.cut_short = result.failure || result.overdue || result.summary.runs < *again.runs;
  }
  return came;
}

}  // namespace causalcheck
