#include "harness/campaign/campaign_shrink.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

#include "checker/cause_marks.h"
#include "checker/checker.h"
#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/explain/explain_calls.h"
#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/plan_saver.h"
#include "harness/campaign/real_time_shrink.h"
#include "harness/campaign/replay/from_files.h"
#include "harness/campaign/replay/store_output.h"
#include "harness/campaign/replay/watched_runner.h"
#include "harness/campaign/shrunk_files.h"
#include "harness/campaign/weaker_contract.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/calls/power_loss_table.h"
#include "harness/report/regression/regression.h"
#include "harness/report/summary/step_text.h"
#include "harness/report/summary/summary_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/run/inconclusive.h"
#include "harness/shrink/causes/loss_extent.h"
#include "harness/shrink/causes/needed_faults.h"
#include "harness/shrink/replay/classes.h"
#include "harness/shrink/replay/delays.h"
#include "harness/shrink/scripts/script_shrinker.h"
#include "harness/shrink/shrink.h"
#include "harness/store/backend_powers.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/owns_folder.h"
#include "harness/store/speaks_exec.h"
#include "harness/support/files/files.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/targets.h"

namespace causalcheck {
namespace {

constexpr const char* kFolder = "shrunk";
// State that earlier runs left behind can hardly keep a script of this size from being smaller.
constexpr std::size_t kTinyScript = 4;
constexpr std::chrono::seconds kShowAgainTime{10};

/// Whether a call did not return: of an adapter, which is an error, or of a store in a folder.
bool is_any_hang(const FoundViolation& found) {
  const FaultWindow* const failure = found.plan_run ? failure_in(found.plan_run->history) : nullptr;
  return found.has_hung || (failure != nullptr && failure->kind == "store-hang");
}

bool is_sequential(const Plan& plan) {
  return std::ranges::none_of(plan.script, &ScriptEntry::start);
}

std::string why_no_smaller(ShrinkLimit reached) {
  const std::string text = "no smaller run failed";
  if (reached == ShrinkLimit::kTime) return text + " in time (--shrink-time gives it longer)";
  return reached == ShrinkLimit::kRuns ? text + " within --shrink-runs" : text;
}

/// The search for a smaller run of one failure.
class ShrinkSearch {
 public:
  /// It runs on `backend`, or on ones made anew where that is null.
  ShrinkSearch(const CampaignOptions& options, Backend* backend, const FoundViolation& found,
               bool is_exact, std::string folder)
      : options_(options),
        given_(backend),
        found_(found),
        is_exact_(is_exact),
        folder_(std::move(folder)),
        how_(*options.shrink) {
    if (!options.known.empty()) how_.match = ShrinkMatch::kAnyBroken;
    if (how_.stop == nullptr) how_.stop = options.stop;
    how_.progress = [this](const ShrinkProgress& progress) {
      saver_.look_at(progress);
      if (options_.shrink->progress) options_.shrink->progress(progress);
    };
  }

  /// Makes all runs on one backend, which is gone afterwards. Errors: nothing failed again.
  Attempt<ShrinkResult> in_one_process() {
    if (const Attempt<void> started = start(true); !started) return started.error();
    Runner& runner = runner_->runner();
    const OwnsFolder* store = powers_of(*backend_).folder;
    may_have_past_ = store == nullptr && !runner.declared().starts_afresh && given_ == nullptr &&
                     runner.simulation() == nullptr &&
                     dynamic_cast<SpeaksExec*>(backend_) != nullptr &&
                     dynamic_cast<OwnsCluster*>(backend_) == nullptr;
    if (const auto* const program = dynamic_cast<ServesStore*>(backend_))
      served_ = program->served_store();
    if (!options_.served.language.empty()) served_ = options_.served;
    failed_ = as_script(store != nullptr);
    if (failed_ && store != nullptr) failed_->interrupting_cuts = store->interrupting_cuts();
    if (failed_) calls_before_ = std::max(found_.calls, size_of(failed_->plan.script).calls);
    std::optional<ShrinkResult> shrunk = by_script();
    bool is_shown = false;
    // Candidates without faults have shared the process of a store in a folder. Unless the result
    // fails alike there and in a new one, earlier stores have mattered, and each run gets its own.
    if (store != nullptr && failed_ && usable_runner() && !options_.stopped() &&
        faults_in((shrunk ? shrunk->plan : failed_->plan).script).empty()) {
      if (const Attempt<void> started = start(); !started) return started.error();
      store = powers_of(*backend_).folder;
      is_shown = shrunk && (shrunk->fails == shrunk->tries || !is_sequential(shrunk->plan)) &&
                 show_again(*shrunk);
      if (!is_shown && !options_.stopped()) {
        // A race may only have been unlucky.
        std::optional<ShrinkResult> alone = by_script();
        if (alone || (shrunk && is_sequential(shrunk->plan))) shrunk = std::move(alone);
      }
    }
    if (!shrunk && !found_.plan_run) shrunk = by_choices();
    if (shrunk && shrunk->plan.script.empty() && !served_.given.empty()) list_calls_of(*shrunk);
    Attempt<void> saved;
    if (shrunk && store != nullptr && !folder_.empty() && (is_shown || show_again(*shrunk))) {
      saved = store->save_folders(folder_);
    }
    if (shrunk && failed_ && can_name_faults(failed_->history, *backend_)) name_faults(*shrunk);
    if (shrunk) {
      add_output(*shrunk);
      const History& history = shrunk->history.history;
      // Its last fault has been tried without, also if the time was short.
      const bool needs_faults = shrunk->fixed_point || size_of(shrunk->plan.script).faults == 1;
      advice_ = notes_on_weaker_contract(
          {shrunk->plan, history, shrunk->report, needs_faults, shrunk->fixed_point}, options_,
          *backend_);
    }
    if (shrunk && !options_.tries_again) trace(*shrunk);
    runner_.reset();
    if (!saved) return saved.error();
    if (!shrunk && options_.stopped()) return Refusal::because("the campaign was interrupted");
    if (!shrunk && (has_fault_sequence(found_.plan) || reached_ != ShrinkLimit::kNone))
      return Refusal::because(why_no_smaller(reached_));
    if (!shrunk) return Refusal::because("it did not fail in the same way again");
    return *std::move(shrunk);
  }

  /// Whether what the runs left in the adapter's process may have decided which ones failed.
  [[nodiscard]] bool may_have_past() const { return may_have_past_; }

  /// Starts a new process for each run. It begins with `from`, or with the recorded run.
  std::optional<ShrinkResult> in_new_processes(const ShrinkResult* from) {
    const auto next = [this] { return start() ? usable_runner() : std::nullopt; };
    FailedScript failed =
        from == nullptr ? *failed_ : FailedScript{from->plan, from->history.history, from->report};
    failed.may_be_rare = false;  // the one process has tried that
    std::optional<ShrinkResult> shrunk = shrink_script(next, failed, symptom(), how_);
    if (shrunk && runner_) add_output(*shrunk);
    runner_.reset();
    if (shrunk && from != nullptr) {
      shrunk->events_before = from->events_before;
      shrunk->runs += from->runs;
    }
    return shrunk;
  }

  /// Of the shrunk run, if it is simulated and is not replayed from its files.
  [[nodiscard]] const std::vector<SimulatedStep>& steps() const { return steps_; }
  [[nodiscard]] const std::vector<std::string>& advice() const { return advice_; }
  [[nodiscard]] const ServedStore& served() const { return served_; }

  /// The fingerprint of what `shrunk` shows.
  [[nodiscard]] std::string fingerprint_of(const ShrinkResult& shrunk) const {
    return shrunk.plan.script.empty() ? wanted_ : symptom().fingerprint_in(shrunk.report);
  }
  [[nodiscard]] std::uint64_t calls_before() const { return calls_before_; }
  /// Adds what tells the failure from others of its kind to the report of a run that shows it.
  void name_causes_in(Report& report) const {
    std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
    if (wrong && found_.guarantee == Guarantee::kModel)
      wrong->cause = new_cause_ ? new_cause_->text : found_.cause;
    for (Judgement& judgement : report.guarantees) {
      std::optional<Violation>& one = judgement.violation;
      if (!one || names_one_bug(one->cause) || one->needed_faults) continue;
      one->needed_faults = needed_faults_;
      if (one->guarantee == Guarantee::kModel) one->extent = extent_;
    }
  }

  /// Gives `found` the cause that the shrinker has named, if any. Its fingerprint replaces that of
  /// the kind, which would accept other causes too.
  void give_cause(FoundViolation& found) const {
    if (!new_cause_ && !needed_faults_) return;
    Report report = failed_->report;
    name_causes_in(report);
    const Violation* const own = broken_as(wanted_, report, nullptr);
    if (own == nullptr) return;
    found.cause = own->cause;
    if (new_cause_) found.thrown_at = new_cause_->thrown_at;
    found.kind = kind_fingerprint(*own);
    found.fingerprint = fingerprint(*own);
    found.counterexample = failure_text(report, failed_->history);
    found.explanation = explain_violations(report, failed_->history);
  }

 private:
  Attempt<void> start(bool shares_process = false) {
    runner_.reset();  // two backends of one kind may conflict
    backend_ = given_;
    if (given_ != nullptr) {
      runner_.emplace(*given_, options_, "shrink", shares_process);
      return {};
    }
    Result<std::unique_ptr<Backend>> made = options_.make_backend();
    if (!made) return Refusal::because(made.error().text);
    backend_ = made->get();
    if (auto* const program = dynamic_cast<SpeaksExec*>(backend_); program != nullptr) {
      using enum SpeaksExec::Expected;
      const bool hangs = options_.tries_again && is_any_hang(found_);
      if (hangs || found_.is_error) program->expect(hangs ? kHang : kError);
    }
    runner_.emplace(*std::move(made), options_, "shrink", shares_process);
    return {};
  }

  void name_faults(const ShrinkResult& shrunk) {
    // With known failures the campaign has named them, and its line has to match.
    if (const Violation* const own = broken_as(wanted_, failed_->report, nullptr);
        own != nullptr && own->needed_faults) {
      needed_faults_ = own->needed_faults;
      extent_ = own->extent;
      return;
    }
    needed_faults_ = faults_left_in(shrunk.history.history);
    if (const std::optional<Violation>& wrong = shrunk.report[Guarantee::kModel].violation) {
      extent_ = extent_of_loss([this] { return usable_runner(); }, shrunk.plan,
                               shrunk.history.history, *wrong);
    }
  }

  void add_output(ShrinkResult& shrunk) {
    if (!usable_runner() || options_.stopped()) return;
    add_store_output(
        *backend_, shrunk.report, [&] { return runner_->again(shrunk.plan, nullptr); },
        shrunk.history.history);
  }

  void trace(ShrinkResult& shrunk) {
    Simulated* const simulation = runner_->runner().simulation();
    if (simulation == nullptr || options_.stopped()) return;
    simulation->trace();
    if (show_again(shrunk)) steps_ = simulation->steps();
  }

  std::optional<TrialRunner> usable_runner() {
    if (runner_->runner().abandoned()) return std::nullopt;
    return TrialRunner{runner_->runner(), runner_->watch(), powers_of(*backend_).api};
  }
  [[nodiscard]] Symptom symptom() const {
    Symptom symptom(wanted_, failed_->report, failed_->history, is_exact_);
    if (has_long_fault(failed_->plan)) symptom.accept_wrong_results();
    return symptom;
  }

  /// None for a backend in this process, whose runs are fast enough to shrink their choices.
  std::optional<FailedScript> as_script(bool in_folder) {
    Runner& runner = runner_->runner();
    // The plan of seeded threads stays as it was drawn, and lacks the times of its calls.
    if (found_.plan_run && !(runner.has_seeded_threads() && found_.plan.script.empty())) {
      const History& history = found_.plan_run->history;
      return failed_script(found_.plan, history, recorded_report(options_, found_, history),
                           in_folder);
    }
    if (!found_.plan_run && runner.simulation() == nullptr) return std::nullopt;
    for (std::uint32_t left = times_again(runner); left > 0; --left) {
      const RunResult run = runner_->again(found_.plan, nullptr);
      if (run.failure) break;
      if (classes_of(run).contains(wanted_))
        return FailedScript{runner.script_plan(found_.plan), runner.history(), run.report};
    }
    return std::nullopt;
  }

  std::optional<ShrinkResult> by_script() {
    if (!failed_) return std::nullopt;
    const auto runners = [this] { return usable_runner(); };
    if (offer_in(failed_->history).network.value_or(NetworkOffer{}).is_real_time)
      return shrink_in_real_time(options_, runners, *failed_, symptom(), how_);
    const bool lacks_cause = found_.guarantee == Guarantee::kModel && found_.cause.empty();
    return shrink_script(runners, *failed_, symptom(), how_, lacks_cause ? &new_cause_ : nullptr,
                         &reached_);
  }

  std::optional<ShrinkResult> by_choices() {
    ShrinkOptions how = how_;
    how.watch = &runner_->watch();
    ShrinkResult shrunk =
        shrink(runner_->runner(), draw_run(options_.plan, found_.seed), wanted_, how);
    std::vector<KnownFailure> known = options_.known;
    accept_known(known, shrunk.report);
    const bool is_same = found_.is_error
                             ? shrunk.fails > 0
                             : is_of_class(wanted_, shrunk.report, ShrinkMatch::kAnyBroken);
    return is_same ? std::optional(std::move(shrunk)) : std::nullopt;
  }

  /// Turns a run that has only choices into a script, which has short keys and values.
  void list_calls_of(ShrinkResult& shrunk) {
    if (runner_->again(found_.plan, nullptr).failure) return;
    calls_before_ = size_of(runner_->runner().script_plan(found_.plan).script).calls;
    const RunResult run = runner_->again(shrunk.plan, nullptr);
    if (run.failure) return;
    const Runner& runner = runner_->runner();
    const FailedScript failed{runner.script_plan(shrunk.plan), runner.history(), run.report};
    ShrinkOptions how = how_;
    how.progress = nullptr;
    std::optional<ShrinkResult> listed =
        shrink_script([this] { return usable_runner(); }, failed,
                      {wanted_, failed.report, failed.history, is_exact_}, how);
    if (!listed) return;
    failed_ = failed;
    listed->events_before = shrunk.events_before;
    listed->runs += shrunk.runs;
    shrunk = *std::move(listed);
  }

  /// Runs `shrunk` until it fails, and takes that run for it, so that the backend still has what
  /// belongs to its history. False if it did not fail.
  bool show_again(ShrinkResult& shrunk) {
    const Symptom same(fingerprint_of(shrunk), shrunk.report, shrunk.history.history, is_exact_);
    const auto until = std::chrono::steady_clock::now() + kShowAgainTime;
    for (std::uint32_t i = 0; i < times_again(runner_->runner(), shrunk.plan); ++i) {
      if (!usable_runner() || std::chrono::steady_clock::now() > until) break;
      const RunResult run = runner_->again(shrunk.plan, nullptr);
      if (!same.is_shown_by(run)) continue;
      shrunk.history = runner_->runner().history_file(shrunk.plan);
      shrunk.report = run.report;
      return true;
    }
    return false;
  }

  const CampaignOptions& options_;
  Backend* const given_;
  const FoundViolation& found_;
  // The cause of a wrong result is not in its history, but its run has been reduced to that cause.
  const std::string wanted_ = found_.guarantee == Guarantee::kModel || found_.cause.empty()
                                  ? found_.replays_as()
                                  : found_.fingerprint;
  const bool is_exact_;
  const std::string folder_;
  ShrinkOptions how_;
  PlanSaver saver_{folder_};
  Backend* backend_ = nullptr;
  std::optional<WatchedRunner> runner_{};
  std::optional<FailedScript> failed_{};
  std::uint64_t calls_before_ = 0;
  std::optional<Cause> new_cause_{};
  ShrinkLimit reached_ = ShrinkLimit::kNone;
  std::optional<std::vector<std::string>> needed_faults_{};
  std::string extent_{};
  std::vector<std::string> advice_{};
  bool may_have_past_ = false;
  std::vector<SimulatedStep> steps_{};
  ServedStore served_{};
};

/// Notes in `found` what it was shrunk to.
void note_shrunk(FoundViolation& found, const ShrinkSearch& search, const ShrinkResult& shrunk,
                 bool on_threads) {
  const History& history = shrunk.history.history;
  found.events = shrunk.events_before;
  found.shrunk_events = shrunk.events;
  found.shrink_runs = shrunk.runs;
  found.shrink_finished = shrunk.fixed_point;
  found.shrunk_replays = {shrunk.fails, shrunk.tries};
  if (const Violation* const broken = first_broken(shrunk.report)) {
    found.shrunk_sentence = sentence(*broken, history);
  } else if (const RecordedCall* const error = first_unexplained_error(history)) {
    found.shrunk_sentence = error_sentence(*error, history);
  }
  found.shrunk_explanation = explain_violations(shrunk.report, history);
  found.shrunk_broken = broken_guarantees(shrunk.report, history);
  if (!shrunk.plan.script.empty()) {
    const ScriptSize size = size_of(shrunk.plan.script);
    found.calls = search.calls_before();
    found.shrunk_calls = size.calls;
    // Those that took effect, as on the page. One fault of a script may have several windows.
    found.shrunk_faults = static_cast<std::uint64_t>(
        std::ranges::count(history.faults, false, &FaultWindow::is_failure));
    if (on_threads) {
      found.shrunk_faults =
          std::min(found.shrunk_faults, size.faults + long_faults_of(shrunk.plan).size());
    }
    found.shrunk_fingerprint = search.fingerprint_of(shrunk);
  }
  if (found.shrunk_comes_first()) {
    found.plan = shrunk.plan;
    found.counterexample = failure_text(shrunk.report, history);
    found.headline = failure_headline(shrunk.report, history);
    found.notes = workload_notes(shrunk.plan, history, shrunk.report);
    if (!shrunk.plan.script.empty()) {
      for (const std::string& delay : delays_in_words(shrunk.plan, history)) {
        found.notes.push_back("held back: " + visible(delay));
      }
    }
    found.notes.append_range(search.advice());
    if (on_threads) found.plan_run = shrunk.history;
  }
}

/// A shrunk run as it was saved, and how it fared when it was read from its files.
struct Confirmed {
  ShrinkResult shrunk{};
  Attempt<std::string> folder{};
  std::optional<FreshReplays> fresh{};  // none if it was not tried

  [[nodiscard]] bool fails_again() const { return !fresh || fresh->replays.fails > 0; }
};

/// Errors: no backend starts.
Attempt<Confirmed> confirm(const CampaignOptions& options, const FoundViolation& found,
                           const ShrinkSearch& search, ShrinkResult shrunk,
                           const std::string& commands) {
  std::vector<KnownFailure> known = options.known;
  search.name_causes_in(shrunk.report);
  accept_known(known, shrunk.report);
  if (found.is_error) doubt(kUnexplainedError, shrunk.report);
  Confirmed made{std::move(shrunk)};
  if (!found.folder.empty()) {
    made.folder = write_artifact(
        found.folder, kFolder,
        make_artifact(made.shrunk.plan, made.shrunk.history, made.shrunk.report, options.grounding,
                      commands, {}, power_losses_in(found.folder + '/' + kFolder)));
  }
  if (!options.tries_again || options.stopped()) return made;
  Attempt<FreshReplays> fresh =
      replay_from_files(options, made.folder ? *made.folder : "", made.shrunk.plan,
                        &made.shrunk.history, search.fingerprint_of(made.shrunk));
  if (!fresh) return fresh.error();
  if (fresh->replays.tries > 0) made.fresh = *std::move(fresh);
  return made;
}

/// Shrinks in one process. Where that may have misled, it goes on with a new one for each run.
Attempt<Confirmed> shrink_and_confirm(const CampaignOptions& options, const FoundViolation& found,
                                      ShrinkSearch& search, const std::string& commands) {
  Attempt<ShrinkResult> shrunk = search.in_one_process();
  Attempt<Confirmed> confirmed =
      shrunk ? confirm(options, found, search, *std::move(shrunk), commands) : shrunk.error();
  if (!search.may_have_past() || options.stopped()) return confirmed;
  const bool is_tried = confirmed && confirmed->fresh;
  const bool stands =
      is_tried && (is_sequential(confirmed->shrunk.plan) ? confirmed->fresh->at_once
                                                         : confirmed->fails_again());
  if (stands && (!is_sequential(confirmed->shrunk.plan) ||
                 confirmed->shrunk.plan.script.size() <= kTinyScript)) {
    return confirmed;
  }
  std::optional<ShrinkResult> again =
      search.in_new_processes(stands ? &confirmed->shrunk : nullptr);
  const bool is_better =
      again && (!is_tried || !confirmed->fails_again() || !stands ||
                again->plan.script.size() < confirmed->shrunk.plan.script.size());
  if (!is_better && !confirmed) return confirmed;
  // The search has saved plans of its own in the meantime.
  return confirm(options, found, search, is_better ? *std::move(again) : confirmed->shrunk,
                 commands);
}

std::vector<std::string> replay_arguments(const CampaignOptions& options,
                                          const FoundViolation& found) {
  std::vector<std::string> arguments{"replay", found.shrunk_folder, "--json"};
  RunLimits timeouts{.call_timeout = options.limits.call_timeout,
                     .stall_timeout = options.limits.stall_timeout};
  std::istringstream flags(limit_flags(timeouts));
  for (std::string word; flags >> word;) arguments.push_back(word);
  const std::uint32_t tries = found.shrunk_replays.enough_tries();
  if (tries > std::max(kReplaysOnThreads, found.plan.tries)) {
    arguments.insert(arguments.end(), {"--times", std::to_string(tries)});
  }
  return arguments;
}

/// Errors: why there is no shrunk run, or not all that tells of it.
Attempt<void> shrink_one(const CampaignOptions& options, Backend* backend,
                         const CampaignResult& result, FoundViolation& found) {
  const std::string folder = found.folder.empty() ? std::string() : shrunk_folder_of(found.folder);
  const auto not_shrunk = [&](std::string_view why) {
    if (!folder.empty()) remove_artifact(folder);  // whatever was saved on the way
    return Refusal::because(fmt::format("seed {} was not shrunk: {}", found.seed, why));
  };
  const std::string commands =
      fmt::format("{}\n{}\n", again_command(options, folder), found.command);
  // Failures that the user tells apart must not turn into each other.
  const bool is_exact = !options.known.empty() || options.on_violation == OnViolation::kKeepGoing;
  ShrinkSearch search(options, backend, found, is_exact, folder);
  Attempt<Confirmed> confirmed = shrink_and_confirm(options, found, search, commands);
  search.give_cause(found);
  if (!confirmed) return not_shrunk(confirmed.error().text);
  ShrinkResult& shrunk = confirmed->shrunk;
  std::vector<SimulatedStep> steps = search.steps();
  if (const std::optional<FreshReplays>& fresh = confirmed->fresh) {
    if (!confirmed->fails_again() && is_any_hang(found)) {
      return not_shrunk("a smaller run had a slow call, but did not hang");
    }
    if (!confirmed->fails_again() && shrunk.fails == shrunk.tries) {
      return not_shrunk("a smaller run failed only after many others in the same process");
    }
    shrunk.fails = fresh->replays.fails;
    shrunk.tries = fresh->replays.tries;
    steps = fresh->steps;
  }
  const bool on_threads = result.declared.execution == Execution::kThreads;
  std::optional<HistoryFile> recorded = found.plan_run;
  note_shrunk(found, search, shrunk, on_threads);
  if (found.shrunk_comes_first()) add_step_notes(steps, found.notes);
  if (confirmed->fresh && confirmed->fresh->has_diverged) found.notes.emplace_back(kDivergedNote);
  if (!confirmed->folder) return confirmed->folder.error();
  if (confirmed->folder->empty()) return {};
  found.shrunk_folder = *confirmed->folder;
  Attempt<void> described = describe_shrunk(options, found);
  if (described) described = show_both(options, found, std::move(recorded), shrunk, commands);
  if (!described) return described;
  if (found.shrunk_comes_first()) {
    const Attempt<std::string> test = write_regression_test(
        {options.plan.backend, options.plan.environment, found.seed, found.headline,
         found.shrunk_folder, found.shrunk_replays, replay_arguments(options, found), !on_threads},
        shrunk, search.served());
    if (!test) return test.error();
    found.test_file = *test;
  }
  return write_steps(found.shrunk_folder, steps);
}

}  // namespace

std::string shrunk_folder_of(const std::string& folder) { return folder + '/' + kFolder; }

void shrink_found(const CampaignOptions& options, Backend* backend, CampaignResult& result) {
  for (FoundViolation& found : result.found) {
    if (options.stopped()) break;
    if (found.runs_before > 0) continue;
    const Attempt<void> done = shrink_one(options, backend, result, found);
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
