#include "harness/campaign/campaign_shrink.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "checker/checker.h"
#include "checker/explain.h"
#include "harness/backend_powers.h"
#include "harness/campaign/again/from_files.h"
#include "harness/campaign/again/steady.h"
#include "harness/campaign/again/watched_runner.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/run_facts.h"
#include "harness/campaign/shrink.h"
#include "harness/campaign/simulation/program_shrink.h"
#include "harness/campaign/simulation/step_text.h"
#include "harness/campaign/workload_notes.h"
#include "harness/files/files.h"
#include "harness/history/history_file.h"
#include "harness/owns_folder.h"
#include "harness/plan/plan_file.h"
#include "harness/report/html_report.h"

namespace causalcheck {
namespace {

constexpr const char* kFolder = "shrunk";
// What fails only now and then on threads gets so many chances.
constexpr std::uint32_t kTriesOnThreads = 5;
// Between one saved plan and the next: saving syncs the disk.
constexpr std::chrono::seconds kSaveInterval{1};

// Keeps the best plan so far on the disk, in case a candidate takes the process with it.
class Saver {
 public:
  explicit Saver(std::string folder) : folder_(std::move(folder)) {}

  void look_at(const ShrinkProgress& progress) {
    if (folder_.empty()) return;
    if (saved_at_ && progress.elapsed - *saved_at_ < kSaveInterval) return;
    if (progress.best->choices == saved_.choices && progress.events == events_) return;
    saved_at_ = progress.elapsed;
    saved_ = *progress.best;
    events_ = progress.events;
    std::error_code error;
    std::filesystem::create_directories(folder_, error);
    // A failure shows again, and is reported, when everything is written at the end.
    static_cast<void>(write_file_atomically(folder_ + "/plan.json", plan_to_json(saved_)));
  }

 private:
  const std::string folder_;
  std::optional<std::chrono::nanoseconds> saved_at_{};
  Plan saved_{};
  std::uint64_t events_ = 0;
};

// The recorded run's page once more, with what it was shrunk to: opening with that, if it fails
// reliably. Errors: as reading and writing files have them.
Attempt<void> show_both(const CampaignOptions& options, const FoundViolation& found,
                        const ShrinkResult& shrunk, std::string_view commands) {
  const Attempt<HistoryFile> recorded = read_history(found.folder + "/history.jsonl");
  if (!recorded) return recorded.error();
  const Report report = check(recorded->history, options.grounding);
  HtmlReport page{artifact_name(options.plan.backend, found.seed),
                  lines_of(commands),
                  options.grounding,
                  {{shrunk_run_name(found.shrunk_replays), &shrunk.history, &shrunk.report},
                   {kRecordedRunName, &*recorded, &report}},
                  to_string(run_facts(options.plan.backend, found.command))};
  if (!found.shrunk_comes_first()) std::swap(page.runs.front(), page.runs.back());
  return write_file_atomically(found.folder + "/report.html", html_report(page));
}

/// Takes for `shrunk` what comes back more often, where there is such a run: a smaller one may need
/// more luck. `how` is what it was shrunk with.
void keep_the_steadiest(const CampaignOptions& options, WatchedRunner& runner,
                        const FoundViolation& found, const ShrinkOptions& how,
                        ShrinkResult& shrunk) {
  std::vector<SteadyRun> runs;
  if (is_of_class(found.fingerprint, shrunk.report, how.match)) {
    runs.push_back({shrunk.plan, shrunk.history, shrunk.report, {shrunk.fails, shrunk.tries}});
  }
  runs.push_back({found.plan, *found.plan_run, check(found.plan_run->history, options.grounding),
                  found.folder_replays});
  const std::uint64_t runs_left = how.runs_max - std::min(how.runs_max, shrunk.runs);
  const auto began = std::chrono::steady_clock::now() - how.time;
  const auto progress = [&](std::uint64_t replays) {
    if (!options.shrink->progress) return;
    options.shrink->progress({shrunk.runs + replays, shrunk.events_before, shrunk.events,
                              std::chrono::steady_clock::now() - began, &shrunk.plan});
  };
  SteadyRun steady =
      make_steady(runner, runs, found.fingerprint,
                  {options.shrink->time - how.time, runs_left, how.stop, how.match, progress});
  shrunk.events = steady.events();
  shrunk.plan = std::move(steady.plan);
  shrunk.history = std::move(steady.history);
  shrunk.report = std::move(steady.report);
  shrunk.fails = steady.replays.fails;
  shrunk.tries = steady.replays.tries;
}

/// Replays `shrunk` until it breaks, and takes that run for it, so that the backend still has what
/// belongs to its history. False if it did not break.
bool show_again(WatchedRunner& runner, const FoundViolation& found, ShrinkResult& shrunk) {
  const bool is_untried = shrunk.tries == 0;
  for (std::uint32_t i = 0; i < kTriesOnThreads && !runner.runner().abandoned(); ++i) {
    if (is_untried) ++shrunk.tries;
    const RunResult run = runner.again(shrunk.plan, &shrunk.history.history);
    if (run.failure || !is_of_class(found.fingerprint, run.report, ShrinkMatch::kAnyBroken))
      continue;
    if (is_untried) ++shrunk.fails;
    shrunk.history = runner.runner().history_file(shrunk.plan);
    shrunk.plan = runner.runner().explicit_plan(shrunk.plan);
    shrunk.report = run.report;
    return true;
  }
  return false;
}

/// Searches on `backend`, or on one made anew where that is null. Errors: there is none.
Attempt<ShrinkResult> search(const CampaignOptions& options, Backend* backend,
                             const FoundViolation& found, const std::string& folder) {
  std::optional<WatchedRunner> runner;
  if (backend != nullptr) {
    runner.emplace(*backend, options, "shrink");
  } else {
    Result<std::unique_ptr<Backend>> made = options.make_backend();
    if (!made) return Refusal::because(made.error().text);
    backend = made->get();
    runner.emplace(*std::move(made), options, "shrink");
  }
  const OwnsFolder* const store = powers_of(*backend).folder;
  ShrinkOptions how = *options.shrink;
  if (!options.known.empty()) how.match = ShrinkMatch::kAnyBroken;
  how.watch = &runner->watch();
  if (how.stop == nullptr) how.stop = options.stop;
  if (runner->runner().declared().execution == Execution::kThreads) {
    how.tries = std::max(how.tries, kTriesOnThreads);
  }
  Saver saver(folder);
  how.progress = [&](const ShrinkProgress& progress) {
    saver.look_at(progress);
    if (options.shrink->progress) options.shrink->progress(progress);
  };
  const bool has_to_be_steady = (options.tries_again || store != nullptr) && found.plan_run;
  if (has_to_be_steady) how.time /= 5;
  ShrinkResult shrunk = (runner->runner().simulation() != nullptr ? shrink_simulated : shrink)(
      runner->runner(), draw_plan(options.plan, found.seed), found.fingerprint, how);
  if (has_to_be_steady) keep_the_steadiest(options, *runner, found, how, shrunk);
  if (store != nullptr && !folder.empty() && show_again(*runner, found, shrunk)) {
    if (const Attempt<void> saved = store->save_folders(folder); !saved) return saved.error();
  }
  return shrunk;
}

/// Notes in `found` what it was shrunk to.
void note_shrunk(FoundViolation& found, const ShrinkResult& shrunk, bool on_threads) {
  found.events = shrunk.events_before;
  found.shrunk_events = shrunk.events;
  found.shrink_runs = shrunk.runs;
  found.shrink_finished = shrunk.fixed_point;
  found.shrunk_replays = {shrunk.fails, shrunk.tries};
  found.shrunk_sentence = sentence(*first_broken(shrunk.report), shrunk.history.history);
  found.shrunk_explanation = explain_violations(shrunk.report, shrunk.history.history);
  found.shrunk_broken = broken_guarantees(shrunk.report, shrunk.history.history);
  if (found.shrunk_comes_first()) {
    found.plan = shrunk.plan;
    found.notes = workload_notes(shrunk.plan, shrunk.history.history, shrunk.report);
    if (on_threads) found.plan_run = shrunk.history;
  }
}

/// Writes the files that tell of the shrunk run in `found.shrunk_folder`, which has its artifact.
Attempt<void> describe_shrunk(const CampaignOptions& options, const FoundViolation& found,
                              const ShrinkResult& shrunk, std::string_view commands) {
  const auto told =
      write_run_facts(found.shrunk_folder, run_facts(options.plan.backend, found.command));
  if (!told) return told;
  if (!found.shrunk_replays.doubt().empty()) {
    const auto kept = write_replays(found.shrunk_folder, found.shrunk_replays);
    if (!kept) return kept;
  }
  return show_both(options, found, shrunk, commands);
}

/// Errors: why there is no shrunk run, or not all that tells of it.
Attempt<void> shrink_one(const CampaignOptions& options, Backend* backend, bool on_threads,
                         FoundViolation& found) {
  const std::string folder = found.folder.empty() ? std::string() : shrunk_folder_of(found.folder);
  const auto not_shrunk = [&](std::string_view why) {
    if (!folder.empty()) remove_artifact(folder);  // whatever was saved on the way
    return Refusal::because(fmt::format("seed {} was not shrunk: {}", found.seed, why));
  };
  Attempt<ShrinkResult> shrunk = search(options, backend, found, folder);
  if (!shrunk) return not_shrunk(shrunk.error().text);
  std::vector<KnownFailure> known = options.known;
  accept_known(known, shrunk->report);
  if (!is_of_class(found.fingerprint, shrunk->report, ShrinkMatch::kAnyBroken)) {
    return not_shrunk(
        fmt::format("it did not fail in the same way again ({} tries)", shrunk->tries));
  }
  // Saved first, so that the replays below are those of the files.
  const std::string commands =
      fmt::format("{}\n{}\n", again_command(options, folder), found.command);
  const Attempt<std::string> written =
      folder.empty() ? Attempt<std::string>(folder)
                     : write_artifact(found.folder, kFolder,
                                      make_artifact(shrunk->plan, shrunk->history, shrunk->report,
                                                    options.grounding, commands));
  std::vector<SimulatedStep> steps;
  if (options.tries_again && !options.stopped()) {
    const Attempt<FreshReplays> fresh = replay_from_files(
        options, written ? *written : "", shrunk->plan, &shrunk->history, found.fingerprint);
    if (!fresh) return not_shrunk(fresh.error().text);
    if (fresh->replays.fails == 0 && shrunk->fails == shrunk->tries) {
      return not_shrunk("a smaller run failed only after many others in the same process");
    }
    shrunk->fails = fresh->replays.fails;
    shrunk->tries = fresh->replays.tries;
    steps = fresh->steps;
  }
  note_shrunk(found, *shrunk, on_threads);
  if (found.shrunk_comes_first()) add_step_notes(steps, found.notes);
  if (!written) return written.error();
  if (written->empty()) return {};
  found.shrunk_folder = *written;
  const Attempt<void> described = describe_shrunk(options, found, *shrunk, commands);
  return described ? write_steps(found.shrunk_folder, steps) : described;
}

}  // namespace

std::string shrunk_folder_of(const std::string& folder) { return folder + '/' + kFolder; }

void shrink_found(const CampaignOptions& options, Backend* backend, CampaignResult& result) {
  const bool on_threads = result.declared.execution == Execution::kThreads;
  for (FoundViolation& found : result.found) {
    if (options.stopped()) break;
    if (found.runs_before > 0) continue;
    const Attempt<void> done = shrink_one(options, backend, on_threads, found);
    if (done) continue;
    result.problems.push_back(done.error().text);
    if (options.on_problem) options.on_problem(done.error().text);
  }
  const auto is_open = [](const FoundViolation& found) {
    return found.runs_before == 0 && !found.shrink_finished;
  };
  if (options.stopped() && std::any_of(result.found.begin(), result.found.end(), is_open)) {
    result.interrupted = true;
  }
}

}  // namespace causalcheck
