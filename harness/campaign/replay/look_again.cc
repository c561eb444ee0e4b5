#include "harness/campaign/replay/look_again.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "checker/checker.h"
#include "harness/campaign/replay/afresh.h"
#include "harness/campaign/replay/from_files.h"
#include "harness/campaign/replay/series.h"
#include "harness/campaign/replay/steady.h"
#include "harness/campaign/run_facts.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/calls/power_loss_table.h"
#include "harness/support/files/files.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/table/targets.h"

namespace causalcheck {
namespace {

using Clock = std::chrono::steady_clock;

// A process of its own for each try: that of a server takes seconds to start.
constexpr std::uint32_t kSeedTries = 3;
constexpr std::chrono::seconds kSeedTime{3};
constexpr std::chrono::seconds kLagTime{8};
constexpr std::uint64_t kLagRuns = 200;
constexpr std::uint64_t kRunsLeast = 1000;  // of a campaign that is to meet a rare failure again

/// A flag that is set when a time is over, or when another flag is set.
class Alarm {
 public:
  Alarm(std::chrono::nanoseconds time, const std::atomic<bool>* other)
      : thread_([this, other, until = Clock::now() + time](const std::stop_token& token) {
          constexpr std::chrono::milliseconds kPollInterval{20};
          std::mutex mutex;
          std::unique_lock lock(mutex);
          std::condition_variable_any never;
          while (!token.stop_requested() && Clock::now() < until && (other == nullptr || !*other)) {
            never.wait_for(lock, token, kPollInterval, [] { return false; });
          }
          flag_ = true;
        }) {}

  [[nodiscard]] const std::atomic<bool>& flag() const { return flag_; }

 private:
  std::atomic<bool> flag_{false};
  std::jthread thread_;
};

/// Runs the seed alone, each time in a new process.
Replays run_seed(const CampaignOptions& options, const FoundViolation& found, std::uint32_t tries) {
  const Clock::time_point began = Clock::now();
  Replays replays;
  while (replays.tries < tries && !options.stopped()) {
    if (replays.tries > 0 && Clock::now() - began > kSeedTime) break;
    const FreshSeeds came =
        run_afresh(options, {found.seed, found.seed}, found.replays_as(), kSeedTime);
    ++replays.tries;
    if (came.same_kind) ++replays.fails;
  }
  return replays;
}

/// Writes what tells of the run in `found.folder` anew, with the command that shows it again.
Attempt<void> tell_anew(const CampaignOptions& options, const FoundViolation& found) {
  const Attempt<HistoryFile> recorded = read_history(found.folder + '/' + kHistoryFile);
  if (!recorded) return recorded.error();
  const Artifact artifact =
      make_artifact(found.plan, *recorded, check(recorded->history, options.grounding),
                    options.grounding, found.command + '\n', {}, power_losses_in(found.folder));
  for (const auto& [file, bytes] :
       {std::pair(kReportFile, &artifact.report), std::pair(kPageFile, &artifact.page)}) {
    const Attempt<void> written = write_file_atomically(found.folder + '/' + file, *bytes);
    if (!written) return written;
  }
  return write_run_facts(found.folder, run_facts(options.plan.backend, found.command));
}

/// Looks for the runs that `found` needs before it.
Attempt<void> find_series(const CampaignOptions& options, FoundViolation& found) {
  if (options.on_search) {
    options.on_search(fmt::format(
        "seed {} does not break in a process of its own; looking for the runs before it that it "
        "needs",
        found.seed));
  }
  const std::optional<Series> series = shortest_series(options, found.seed, found.after);
  if (!series) {
    if (found.folder_replays.fails > 0) return {};
    // What came once comes again when there are enough runs, by chance or because they add up.
    const std::uint64_t runs = found.seed - options.first_seed + 1;
    found.command =
        seeds_command(options, {options.first_seed, std::max(kRunsLeast, 10 * runs), std::nullopt});
    found.command_replays = {};
    return {};
  }
  found.runs_before = series->seeds.last - series->seeds.first;
  found.command = seeds_command(options, {series->seeds.first, std::nullopt, series->seeds.last});
  found.command_replays = series->replays;
  return found.folder.empty() ? Attempt<void>() : tell_anew(options, found);
}

/// Whether `found` breaks in the first run of a backend once a node lags: it was chance then, and
/// no earlier run, that made it. Errors: no backend could be made.
Attempt<bool> comes_back_with_lag(const CampaignOptions& options, const FoundViolation& found) {
  Result<std::unique_ptr<Backend>> backend = options.make_backend();
  if (!backend) return Refusal::because(backend.error().text);
  WatchedRunner runner(*std::move(backend), options, "again");
  const SteadyRun recorded{found.plan, *found.plan_run,
                           check(found.plan_run->history, options.grounding)};
  const SteadyRun steady =
      make_steady(runner, {recorded}, found.replays_as(), {kLagTime, kLagRuns, options.stop});
  if (steady.replays.fails == 0) return false;
  const Attempt<FreshReplays> fresh =
      replay_afresh(options, steady.plan, &steady.history.history, found.replays_as());
  if (!fresh) return fresh.error();
  return fresh->at_once || fresh->by_chance;
}

/// Errors: no backend could be made, or the artifact not be read or written.
Attempt<void> look_at(const CampaignOptions& options, FoundViolation& found) {
  const Attempt<FreshReplays> replayed =
      replay_from_files(options, found.folder, found.plan,
                        found.plan_run ? &*found.plan_run : nullptr, found.replays_as());
  if (!replayed) return replayed.error();
  found.folder_replays = replayed->replays;
  if (replayed->has_diverged && std::ranges::count(found.notes, kDivergedNote) == 0)
    found.notes.emplace_back(kDivergedNote);
  // Each further try would start a cluster and wait for an election.
  if (has_long_fault(found.plan) || found.is_error) return {};
  found.command_replays = run_seed(options, found, found.plan_run ? kSeedTries : 1);
  const bool alone = replayed->at_once || replayed->by_chance || found.command_replays.fails > 0;
  if (alone || replayed->has_no_past || found.seed == options.first_seed || options.stopped())
    return {};
  if (target_of(found.seed)) return {};  // no range of seeds leads up to it
  if (found.plan_run && replayed->can_lag) {
    const Attempt<bool> lagged = comes_back_with_lag(options, found);
    if (!lagged) return lagged.error();
    if (*lagged) return {};
  }
  return find_series(options, found);
}

}  // namespace

void look_again(const CampaignOptions& options, CampaignResult& result) {
  for (FoundViolation& found : result.found) {
    if (found.shrunk_comes_first()) continue;
    if (options.stopped()) {
      result.interrupted = true;
      return;
    }
    // The other half is for the shrunk run.
    const Alarm alarm(options.confirm_time / 2, options.stop);
    CampaignOptions in_time = options;
    in_time.stop = &alarm.flag();
    in_time.make_backend = [&options] { return options.make_backend(); };
    const Attempt<void> looked = look_at(in_time, found);
    if (looked) continue;
    result.problems.push_back(
        fmt::format("seed {} was not tried again: {}", found.seed, looked.error().text));
    if (options.on_problem) options.on_problem(result.problems.back());
  }
}

std::string WayBack::text() const {
  std::string text = "Again: " + command + '\n';
  if (replays.tries == 0) return text;
  text += replays.fails == 0 ? "  did not break again" : "  broke again";
  if (replays.tries == 1) return text + " when it was tried\n";
  if (replays.fails == 0) return text + fmt::format(" in {} tries\n", replays.tries);
  return text + fmt::format(" in {} of {} tries\n", replays.fails, replays.tries);
}

std::vector<WayBack> ways_back(const CampaignOptions& options, const FoundViolation& found) {
  std::vector<WayBack> ways;
  if (found.runs_before == 0) {
    for (const std::string& folder : found.folders()) {
      const bool is_shrunk = folder == found.shrunk_folder;
      const Replays& replays = is_shrunk ? found.shrunk_replays : found.folder_replays;
      const std::uint32_t tries = replays.enough_tries();
      std::string command = again_command(options, folder);
      // A test program has no such flag, and tries often enough by itself.
      const std::uint32_t by_default =
          std::max(kReplaysOnThreads, is_shrunk ? found.plan.tries : 0);
      if (tries > by_default && !options.again.folder) command += fmt::format(" --times {}", tries);
      ways.push_back({std::move(command), replays, folder});
    }
  }
  const bool is_of_seed =
      !found.command.empty() &&
      (found.folder.empty() || found.command != again_command(options, found.folder));
  if (is_of_seed) ways.push_back({found.command, found.command_replays, {}});
  const auto worked = [](const WayBack& way) { return way.replays.fails > 0; };
  if (std::any_of(ways.begin(), ways.end(), worked)) {
    std::erase_if(
        ways, [](const WayBack& way) { return way.replays.tries > 0 && way.replays.fails == 0; });
  }
  return ways;
}

}  // namespace causalcheck
