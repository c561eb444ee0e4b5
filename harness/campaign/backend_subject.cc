#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/explain/explain_calls.h"
#include "checker/model/model.h"
#include "checker/model/table_offer.h"
#include "harness/campaign/campaign_shrink.h"
#include "harness/campaign/levels/completed_chains.h"
#include "harness/campaign/levels/level_ladder.h"
#include "harness/campaign/node_logs.h"
#include "harness/campaign/offered.h"
#include "harness/campaign/replay/from_files.h"
#include "harness/campaign/replay/look_again.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/replay/saved_options.h"
#include "harness/campaign/run_facts.h"
#include "harness/campaign/subject.h"
#include "harness/campaign/table_pace.h"
#include "harness/campaign/threads/thread_shares.h"
#include "harness/report/summary/step_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/report/timeline_svg.h"
#include "harness/run/inconclusive.h"
#include "harness/run/run_again.h"
#include "harness/shrink/causes/cause_pass.h"
#include "harness/shrink/causes/known_causes.h"
#include "harness/shrink/causes/needed_faults.h"
#include "harness/shrink/scripts/contract_bounds.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/owns_folder.h"
#include "harness/store/server_logs.h"
#include "harness/store/speaks_exec.h"
#include "harness/support/files/files.h"
#include "harness/workload/disk/folder_planner.h"
#include "harness/workload/plan/plan_file.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/survey/api_survey.h"

namespace causalcheck {
namespace {

// "line 7 of the history: `...` the first time, `...` the second".
std::string first_difference(const std::string& first, const std::string& second) {
  const auto differs = std::ranges::mismatch(first, second).in1;
  const std::string_view same(first.begin(), differs);
  const std::size_t begin = same.rfind('\n') + 1;
  const auto line_of = [begin](const std::string& text) {
    return text.substr(begin, text.find('\n', begin) - begin);
  };
  return fmt::format("line {} of the history:\n  first  {}\n  second {}",
                     std::ranges::count(same, '\n') + 1, line_of(first), line_of(second));
}

class BackendWorker final : public Worker {
 public:
  BackendWorker(const CampaignOptions& options, const BackendSubject::Guided& guided,
                std::unique_ptr<Backend> backend, std::shared_ptr<KnownCauses> causes = {})
      : options_(options),
        guided_(guided),
        backend_(std::move(backend)),
        causes_(std::move(causes)),
        offered_(offered_by(*backend_, options)) {
    const FaultPowers powers = powers_of(*backend_);
    if (const OffersApi* const api = powers.api) {
      // A cluster is probed while it may still be electing its first leader, and any store with the
      // default timeout.
      const bool may_be_slow =
          dynamic_cast<OwnsCluster*>(backend_.get()) != nullptr ||
          options.limits.call_timeout.value_or(Time()) > RunInfo{}.call_timeout;
      planner_.emplace(
          may_be_slow ? api->api_offer().with("probe_failure", {}) : api->api_offer(),
          [this](const Plan& plan) { return survey(plan); },
          [this] { return pace_.are_trials_late(); });
      if (powers.simulation != nullptr) planner_->postpone_fill();
    }
    const bool has_scripts = powers.api == nullptr ||
                             TableOffer(powers.api->api_offer()).takes_cascade ||
                             TableOffer(powers.api->api_offer()).takes_stretches;
    if (powers.folder != nullptr && powers.folder->disk_faults() != nullptr &&
        powers.simulation == nullptr && has_scripts) {
      using enum FolderPlanner::Rounds;
      folder_planner_.emplace(
          *powers.folder->disk_faults(), deletes_of(powers.declared) != Deletes::kNone,
          !options.runs       ? kShareOfTime
          : options.runs == 1 ? kAll
                              : kOne,
          FolderPlanner::Table{powers.api, planner_ ? &*planner_ : nullptr, causes_.get()});
    }
  }

  [[nodiscard]] Backend* backend() const override { return backend_.get(); }
  /// After `detach`. Null unless the backend is a cluster.
  [[nodiscard]] std::unique_ptr<Backend> release_cluster() {
    return dynamic_cast<OwnsCluster*>(backend_.get()) == nullptr ? nullptr : std::move(backend_);
  }
  [[nodiscard]] BackendDeclaration declared() const override { return session_->runner.declared(); }
  [[nodiscard]] AimSupport aim_support() const override {
    return planner_ ? AimSupport::kScripts : AimSupport::kCascades;
  }
  [[nodiscard]] bool abandoned() const override {
    return has_stuck_call_ || session_->runner.abandoned();
  }

  [[nodiscard]] bool may_leak() const override { return session_->runner.simulation() != nullptr; }
  std::vector<std::string> take_problems() override {
    if (!may_leak()) return std::exchange(problems_, {});
    for (std::string& one : runner().simulation()->take_warnings())
      problems_.push_back(std::move(one));
    return std::exchange(problems_, {});
  }

  void attach(const std::string& name, WatchList& watches) override {
    name_ = name;
    watches_ = &watches;
    attached_ = std::chrono::steady_clock::now();
    RunnerOptions how = judged_as(options_, name);
    if (folder_planner_) {
      how.skips_call = [this](std::size_t place) {
        return folder_planner_->skips_call(place, is_over());
      };
    }
    if (planner_) how.is_late = [this] { return planner_->is_trial_late(); };
    session_ = std::make_unique<Watched>(*backend_, how, watches);
  }
  void detach() override {
    runs_.reset();
    // A call that never returned still uses the backend.
    if (abandoned()) static_cast<void>(backend_.release());
    session_.reset();
  }

  bool select(std::uint64_t seed) override {
    if (!guided_) {
      // A shard may have no other seeds, and has to run all of its own.
      if (folder_planner_ && options_.shards == 1 &&
          folder_planner_->skips_seed(options_.plan, seed, options_.time.value_or(Time::max())))
        return false;
      plan_ = draw_plan(options_.plan, seed);
      if (folder_planner_ && folder_planner_->complete(options_.plan, plan_))
        return !is_postponed();
      if (planner_) {
        std::string seen = planner_->complete(options_.plan, plan_);
        if (!seen.empty()) seen_in_survey_ = std::move(seen);
        if (!seen_in_survey_.empty()) return true;
        if (is_postponed()) return false;
        pace_.fit(std::chrono::steady_clock::now() - attached_, plan_);
      }
      if (causes_ != nullptr && is_of_api(plan_.script)) causes_->avoid(plan_);
      return true;
    }
    runs_.reset();
    runs_ = guided_(seed);
    if (runs_ != nullptr) plan_ = runs_->plan();
    return runs_ != nullptr;
  }
  Attempt<std::uint32_t> select(const CorpusEntry& entry) override {
    if (!entry.sync_plan.empty()) return Refusal::because("it is the plan of a sync engine");
    runs_.reset();
    recorded_ = recorded_in(entry);
    if (const auto fitted = fit_saved_options(recorded_, *backend_); !fitted) return fitted.error();
    session_ = std::make_unique<Watched>(
        *backend_, recorded_.checked_alike(judged_as(options_, name_)), *watches_);
    plan_ = recorded_.plan;
    return times_again(runner(), plan_);
  }

  RunResult run() override {
    if (abandoned())
      return {.failure = RunFailure{RunFailure::Kind::kOverdue, "a call never returned"}};
    const auto run_plan = [&] {
      return runs_ == nullptr ? run_again(runner(), plan_, recorded_.calls())
                              : runner().run(runs_->plan(), runs_->guide());
    };
    if (folder_planner_) folder_planner_->begin_run(plan_);
    RunResult result = watched(run_plan);
    if (folder_planner_) folder_planner_->end_run(plan_);
    if (!guided_ && !recorded_.entry) find_level(result);
    const std::string seen = std::exchange(seen_in_survey_, {});
    if (!seen.empty() && result.report.verdict != Verdict::kBreaks && !result.report.cut_off) {
      cut_off_by("in the trial calls before the run: " + seen, result.report);
    }
    has_learned_ = false;
    calls_before_ = 0;
    thrown_at_.clear();
    if (causes_ != nullptr && !result.failure && runs_ == nullptr) {
      name_cause(result);
      if (!options_.known_file.empty()) name_faults(result);
    }
    return result;
  }
  Attempt<bool> has_more(Verdict verdict) override {
    if (causes_ != nullptr && !has_learned_ && is_of_api(plan_.script)) learn_cause(verdict);
    if (folder_planner_ && verdict != Verdict::kBreaks) {
      return folder_planner_->go_on(plan_, runner().bare_history(), [this] { return is_over(); });
    }
    return runs_ == nullptr ? Attempt<bool>(false) : runs_->go_on(runner().bare_history(), verdict);
  }
  void count(CampaignSummary& summary) const override {
    if (offered_) summary.coverage.merge(*offered_);
    offered_.reset();
    if (planner_) planner_->add_news(summary.coverage);
  }
  void count_between_runs(CampaignSummary& summary) override {
    if (folder_planner_) folder_planner_->add_news(summary.faults);
  }
  std::optional<std::string> repeat(RunResult& second) override {
    return difference(runs_ == nullptr ? plan_ : runner().explicit_plan(plan_), second);
  }

  [[nodiscard]] std::string history_text() const override {
    return to_jsonl(session_->runner.history_file(plan_));
  }
  [[nodiscard]] BrokenGuarantee describe(const Violation& violation) const override {
    return describe_broken(violation, session_->runner.history());
  }
  Attempt<SavedRun> save(const Report& report, FoundViolation& found) override;
  Attempt<SavedRun> save_unknown(const std::string& out, const std::string& why,
                                 const std::string& command) override;

 private:
  struct Watched {
    Watched(Backend& backend, const RunnerOptions& how, WatchList& watches)
        : options(how), runner(backend, how), watch(runner.watched_by(watches)) {}
    const RunnerOptions options;
    Runner runner;
    Watch watch;
  };

  [[nodiscard]] bool is_over() const {
    return options_.stopped() ||
           (options_.time && std::chrono::steady_clock::now() - attached_ > *options_.time);
  }
  /// Tells when a search for a cause that begins now has had its share of the campaign's time.
  /// Known failures need the whole search, since half a cause matches no line.
  [[nodiscard]] std::function<bool()> deadline_of_cause() const {
    static constexpr int kShares = 5;
    return [this, began = std::chrono::steady_clock::now()] {
      return options_.time && options_.known_file.empty() &&
             std::chrono::steady_clock::now() - began > *options_.time / kShares;
    };
  }
  bool is_postponed() {
    return pace_.postpones(std::chrono::steady_clock::now() - attached_, plan_);
  }
  Runner& runner() { return session_->runner; }
  template <class Run>
  RunResult watched(const Run& make_run) {
    const auto began = std::chrono::steady_clock::now();
    session_->watch.arm();
    RunResult result = make_run();
    session_->watch.disarm();
    if (planner_ && !result.failure)
      pace_.note(runner().bare_history().api_calls.size(),
                 std::chrono::steady_clock::now() - began);
    return result;
  }
  /// A run that the campaign does not count.
  RunResult trial(const Plan& plan) {
    if (abandoned() || options_.stopped()) return {.failure = RunFailure{}};
    return watched([&] { return runner().run(plan); });
  }
  /// The same for the planner, which sees only the history. An exit may have left no trace there.
  const History* survey(const Plan& plan) {
    pace_.begin_trial();
    const RunResult result = trial(plan);
    pace_.end_trial();
    if (result.failure) {
      if (!options_.stopped()) seen_in_survey_ = result.failure->text;
      return nullptr;
    }
    if (result.went_down) seen_in_survey_ = result.report.why;
    if (const FaultWindow* const crash = failure_in(runner().bare_history()))
      seen_in_survey_ = crash->detail;
    return &runner().bare_history();
  }
  void name_cause(RunResult& result);
  void name_faults(RunResult& result);
  Cause reduce_failure(RunResult& result);
  void find_level(RunResult& result);
  void learn_cause(Verdict verdict);
  std::optional<std::string> difference(const Plan& again, RunResult& second);
  std::vector<SimulatedStep> confirm(FoundViolation& found);
  Attempt<SavedRun> write_run(const std::string& out, const Plan& plan, const Report& report,
                              const std::string& command, const std::vector<SimulatedStep>& steps);

  const CampaignOptions& options_;
  const BackendSubject::Guided& guided_;
  std::unique_ptr<Backend> backend_;
  const std::shared_ptr<KnownCauses> causes_;  // null unless failures are told apart
  bool has_learned_ = false;                   // the cause of the last run
  std::uint64_t calls_before_ = 0;             // of the last run, if it has been reduced
  std::string thrown_at_{};                    // of its cause
  mutable std::optional<Coverage> offered_;    // until it is counted
  mutable std::optional<ApiPlanner> planner_{};
  std::set<std::string> named_{};  // the fingerprints that `name_faults` has made
  std::string seen_in_survey_{};   // what went wrong there; the next run cannot hold
  TablePace pace_{options_};
  std::optional<FolderPlanner> folder_planner_{};
  LevelLadder ladder_{*backend_};
  std::string name_{};
  WatchList* watches_ = nullptr;
  std::chrono::steady_clock::time_point attached_{};
  std::unique_ptr<Watched> session_{};
  Plan plan_{};
  Recorded recorded_{};  // of a corpus entry
  std::unique_ptr<GuidedRuns> runs_{};
  std::vector<std::string> problems_{};
  bool has_stuck_call_ = false;   // of another runner than that of `session_`
  bool has_other_steps_ = false;  // two runs with one history did
};

bool has_known_line(const Violation& violation, const std::vector<KnownFailure>& known) {
  return std::ranges::any_of(known, [&](const KnownFailure& one) {
    return !one.is_over && has_fingerprint(violation, one.fingerprint);
  });
}

bool has_new_wrong_result(const Report& report, const std::vector<KnownFailure>& known) {
  const std::optional<Violation>& wrong = report[Guarantee::kModel].violation;
  return wrong && !has_known_line(*wrong, known);
}

// Gives a wrong result its cause, unless its whole kind is accepted.
void BackendWorker::name_cause(RunResult& result) {
  if (!has_new_wrong_result(result.report, options_.known)) return;
  Cause cause = reduce_failure(result);
  thrown_at_ = std::move(cause.thrown_at);
  if (std::optional<Violation>& wrong = result.report[Guarantee::kModel].violation) {
    wrong->cause = std::move(cause.text);
  }
}

// Whether a known line accepts a failure depends on the faults that it needs, so this has a time of
// its own. The last run stays as it is.
void BackendWorker::name_faults(RunResult& result) {
  if (result.report.verdict != Verdict::kBreaks || abandoned() ||
      !can_name_faults(runner().bare_history(), *backend_))
    return;
  FailedScript failed{runner().explicit_plan(plan_), runner().history(), result.report};
  failed.may_be_rare = false;
  const FaultPowers powers = powers_of(*backend_);
  if (powers.folder != nullptr) failed.interrupting_cuts = powers.folder->interrupting_cuts();
  const auto is_familiar = [this](const Violation& one) {
    return named_.contains(fingerprint(one)) || has_known_line(one, options_.known);
  };
  auto last =
      std::exchange(session_, std::make_unique<Watched>(*backend_, session_->options, *watches_));
  const auto runners = [&]() -> std::optional<TrialRunner> {
    if (abandoned()) return std::nullopt;
    return TrialRunner{runner(), session_->watch, powers.api};
  };
  const ShrinkOptions how{
      .time = std::chrono::seconds(5), .stop = options_.stop, .candidates_least = 50};
  const bool has_run = name_needed_faults(runners, how, is_familiar, failed);
  bool is_new = false;
  for (const Violation* const one : all_violations(failed.report)) {
    is_new = is_new || !is_familiar(*one);
    if (one->needed_faults) named_.insert(fingerprint(*one));
  }
  // The backend has the logs and folders of its last run, which are saved with a new failure.
  if (has_run && is_new) static_cast<void>(trial(failed.plan));
  has_stuck_call_ = abandoned();
  session_ = std::move(last);
  result.report = std::move(failed.report);
}

// Candidates run on a second runner, and each one that fails becomes the last run. So a failure is
// never lost, and the run that is saved has no other cause.
Cause BackendWorker::reduce_failure(RunResult& result) {
  const Plan original = plan_;
  const ContractBounds bounds(runner().bare_history());
  auto spare = std::make_unique<Watched>(*backend_, session_->options, *watches_);
  auto* const program = dynamic_cast<SpeaksExec*>(backend_.get());
  const auto fails = [&](const Plan& plan, const std::string& anomaly) -> std::optional<WrongRun> {
    if (has_stuck_call_ || !bounds.allow(plan.script)) return std::nullopt;
    std::swap(session_, spare);
    const RunResult tried = trial(plan);
    has_stuck_call_ = abandoned();
    // More candidates will hang, and each would take a whole timeout.
    if (tried.has_hung && program != nullptr) program->expect(SpeaksExec::Expected::kHang);
    if (!has_wrong_result(tried.report, anomaly) ||
        !has_new_wrong_result(tried.report, options_.known) ||
        !bounds.contain(runner().bare_history())) {
      std::swap(session_, spare);
      return std::nullopt;
    }
    result.report = tried.report;
    plan_ = plan;
    return WrongRun{runner().bare_history(), *tried.report[Guarantee::kModel].violation,
                    powers_of(*backend_).api->first_thrown_at()};
  };
  const History recorded = runner().bare_history();
  const Violation first = *result.report[Guarantee::kModel].violation;
  bool is_cut_short = false;
  const auto is_late = deadline_of_cause();
  const auto fails_in_time = [&](const Plan& plan, const std::string& anomaly) {
    is_cut_short = is_late();
    return is_cut_short ? std::nullopt : fails(plan, anomaly);
  };
  Cause cause = find_cause(original, recorded, first, fails_in_time, *causes_);
  if (is_cut_short) cause = {};
  if (original.long_fault || is_on_network(recorded)) return cause;  // nothing has run
  if (program != nullptr) program->expect(SpeaksExec::Expected::kNoFailure);
  has_learned_ = plan_ != original;
  calls_before_ = size_of(original.script).calls;
  // The backend has the logs and folders of its last run. A plan of the corpus stays as it is.
  const Violation wrong = result.report[Guarantee::kModel].violation.value_or(Violation{});
  fails(Plan(recorded_.entry ? original : plan_), has_learned_ ? "" : wrong.anomaly);
  if (recorded_.entry) plan_ = original;
  return cause;
}

void BackendWorker::find_level(RunResult& result) {
  if (!result.failure) require_completed_chains(*backend_, runner().bare_history(), result);
  if (result.failure || result.report.cut_off || plan_.topics > kPlanTopicsMax ||
      faults_of(plan_.faults).contains(FaultKind::kCorruption)) {
    return;
  }
  const auto save_at = [&](std::string level, const Declaration& claims, const Report& report) {
    if (options_.out.empty() || result.report.verdict == Verdict::kBreaks) return std::string();
    HistoryFile file = runner().history_file(plan_);
    file.history.declared = claims;
    const auto make = [&](const std::string& folder) {
      return make_artifact(runner().explicit_plan(plan_), file, report, options_.grounding,
                           again_command(options_, folder) + '\n');
    };
    std::ranges::replace(level, ' ', '-');
    const Attempt<SavedRun> saved = save_run(
        options_.out + "/levels/" + level, artifact_name(options_.plan.backend, plan_.seed), make,
        [](const std::string&) { return std::vector<std::string>(); });
    if (!saved) problems_.push_back("a counterexample was not saved: " + saved.error().text);
    return saved ? saved->folder : std::string();
  };
  ladder_.add_run(runner(), save_at, result.coverage);
}

// Of the last run, if it broke a guarantee, hung or ended the program.
void BackendWorker::learn_cause(Verdict verdict) {
  using enum SpeaksExec::Expected;
  const auto has_crashed = [this] { return failure_in(runner().bare_history()) != nullptr; };
  const bool is_known_crash = verdict != Verdict::kBreaks && has_crashed();
  const bool goes_on =
      verdict != Verdict::kHolds && options_.on_violation == OnViolation::kKeepGoing;
  if ((!is_known_crash && !goes_on) || is_over() || is_on_network(runner().bare_history())) return;
  auto* const program = dynamic_cast<SpeaksExec*>(backend_.get());
  const auto is_late = deadline_of_cause();
  if (verdict == Verdict::kBreaks || is_known_crash) {
    const bool hangs = program != nullptr &&
                       std::ranges::any_of(runner().bare_history().api_calls, model::has_hung);
    if (hangs) program->expect(kHang);
    // A crash must not turn into another bug, which runs would then avoid without a report.
    causes_->learn(plan_, plan_.script, [&, was_crash = has_crashed()](const Plan& plan) {
      return !is_over() && !is_late() && trial(plan).report.verdict == Verdict::kBreaks &&
             has_crashed() == was_crash;
    });
    if (hangs) program->expect(kNoFailure);
    return;
  }
  const ApiCall* const failed = model::first_unexplained(runner().bare_history());
  if (program == nullptr || failed == nullptr || !model::is_fatal(*failed)) return;
  program->expect(model::has_hung(*failed) ? kHang : kError);
  causes_->learn(plan_, plan_.script,
                 [this](const Plan& plan) { return !is_over() && !trial(plan).errors.empty(); });
  program->expect(kNoFailure);
}

// Runs `again` and says where its history is not that of the run before.
std::optional<std::string> BackendWorker::difference(const Plan& again, RunResult& second) {
  // Values are compared: equal ones have equal bytes.
  History before = runner().bare_history();
  before.calls.clear();
  const std::vector<std::uint32_t> consumed = runner().consumed();
  const Simulated* const simulation = runner().simulation();
  const auto steps = simulation == nullptr ? std::vector<SimulatedStep>() : simulation->steps();
  second = watched([&] { return runner().run(again); });
  if (second.failure) return "that the second failed: " + second.failure->text;
  const bool has_same_history = [&] {
    if (runner().bare_history().calls.empty()) return runner().bare_history() == before;
    History after = runner().bare_history();
    after.calls.clear();
    return after == before;
  }();
  const bool is_same = has_same_history && runner().consumed() == consumed;
  if (auto step =
          simulation == nullptr ? std::nullopt : first_other_step(steps, simulation->steps())) {
    if (!is_same) return step;
    if (!std::exchange(has_other_steps_, true)) {
      problems_.push_back(fmt::format(
          "two runs of one plan have the same history, but differ in {}\n{}", *step, kLeakAdvice));
    }
  }
  if (is_same) return std::nullopt;
  if (has_same_history) return "the choices consumed; the histories are the same";
  // Under one header, so that the first line that differs is the first operation that does.
  HistoryFile file = runner().history_file(again);
  file.history.calls.clear();
  const std::string second_text = to_jsonl(file);
  file.history = before;
  return first_difference(to_jsonl(file), second_text);
}

// Runs a simulated failure again in a new process. Returns its steps, traced if that went well.
std::vector<SimulatedStep> BackendWorker::confirm(FoundViolation& found) {
  const std::vector<SimulatedStep>& steps = runner().simulation()->steps();
  Attempt<FreshReplays> fresh =
      replay_from_files(options_, {}, found.plan, nullptr, found.replays_as());
  if (!fresh) {
    problems_.push_back("the failure was not confirmed in a new process: " + fresh.error().text);
    return steps;
  }
  if (fresh->replays.tries == 0) return steps;  // the campaign was interrupted
  found.folder_replays = fresh->replays;
  const std::optional<std::string> step = first_other_step(steps, fresh->steps);
  if (!step) return std::move(fresh->steps);
  problems_.push_back(fmt::format("in a new process the failing run {} differs in {}\n{}",
                                  fresh->at_once ? "breaks again, but" : "does not break, and",
                                  *step, kLeakAdvice));
  return steps;
}

Attempt<SavedRun> BackendWorker::save(const Report& report, FoundViolation& found) {
  const bool deterministic = declared().execution == Execution::kDeterministic;
  found.calls = calls_before_;
  found.strategy = plan_.strategy.kind;
  found.explanation = explain_violations(report, runner().history());
  found.counterexample = failure_text(report, runner().history());
  found.headline = failure_headline(report, runner().history());
  found.thrown_at = thrown_at_;
  found.report = std::make_shared<const Report>(report);
  if (const RecordedCall* error =
          found.is_error ? first_unexplained_error(runner().history()) : nullptr) {
    found.sentence = error_sentence(*error, runner().history());
  }
  found.plan = runner().explicit_plan(plan_);
  found.notes = workload_notes(found.plan, runner().history(), report);
  const auto steps = may_leak() ? confirm(found) : std::vector<SimulatedStep>();
  add_step_notes(steps, found.notes);
  found.plan_hash = plan_hash(found.plan);
  if (!deterministic) found.plan_run = runner().history_file(plan_);
  if (options_.out.empty()) return SavedRun{};

  Attempt<SavedRun> saved = write_run(options_.out, found.plan, report, found.command, steps);
  if (!saved || !deterministic || may_leak()) return saved;
  const Attempt<Recorded> read_back = recorded_at(saved->folder);
  RunResult second;
  if (!read_back) {
    saved->problems.push_back("the saved run cannot be replayed: " + read_back.error().text);
  } else if (const auto differs = difference(read_back->plan, second)) {
    saved->problems.push_back(fmt::format(
        "seed {} does not run in the same way from its saved plan; they differ first in {}\n{}",
        plan_.seed, *differs, kNondeterminismAdvice));
  }
  return saved;
}

Attempt<SavedRun> BackendWorker::save_unknown(const std::string& out, const std::string& why,
                                              const std::string& command) {
  Report report = check(runner().history(), options_.grounding);
  doubt(why, report);
  return write_run(out, runner().explicit_plan(plan_), report, command,
                   may_leak() ? runner().simulation()->steps() : std::vector<SimulatedStep>());
}

Attempt<SavedRun> BackendWorker::write_run(const std::string& out, const Plan& plan,
                                           const Report& report, const std::string& command,
                                           const std::vector<SimulatedStep>& steps) {
  const OwnsFolder* const store = powers_of(*backend_).folder;
  const FaultTimeline* const faults = runner().fault_timeline();
  const std::string timeline = faults == nullptr ? "" : timeline_svg(*faults);
  const auto make = [&](const std::string& folder) {
    return make_artifact(plan, runner().history_file(plan_), report, options_.grounding,
                         fmt::format("{}\n{}\n", again_command(options_, folder), command),
                         timeline, store == nullptr ? Datum() : store->power_losses());
  };
  const auto add = [&](const std::string& folder) {
    std::vector<std::string> problems;
    const auto note = [&problems](const Attempt<void>& written) {
      if (!written) problems.push_back(written.error().text);
    };
    note(write_run_facts(folder, run_facts(options_.plan.backend, command)));
    note(write_network_log(folder, runner().network_log()));
    note(write_steps(folder, steps));
    if (faults != nullptr) note(write_file_atomically(folder + kTimelineFile, timeline));
    if (const auto* owner = powers_of(*backend_).servers; owner != nullptr) {
      note(write_server_logs(folder, owner->server_logs()));
    }
    if (store != nullptr) note(store->save_folders(folder));
    return problems;
  };
  return save_run(out, artifact_name(options_.plan.backend, plan_.seed), make, add);
}

}  // namespace

Result<std::unique_ptr<Worker>> BackendSubject::make_worker(const CampaignOptions& options) {
  Result<std::unique_ptr<Backend>> made = options.make_backend();
  if (!made) return made.error();
  return worker_on(options, *std::move(made));
}

std::unique_ptr<Worker> BackendSubject::worker_on(const CampaignOptions& options,
                                                  std::unique_ptr<Backend> backend) {
  using enum KnownCauses::Avoids;
  const bool goes_on = options.on_violation == OnViolation::kKeepGoing;
  if (causes_ == nullptr && (goes_on || !options.known_file.empty())) {
    causes_ = std::make_shared<KnownCauses>(goes_on ? kForAWhile : kAlways);
  }
  return std::make_unique<BackendWorker>(options, guided_, std::move(backend), causes_);
}

void BackendSubject::shrink(const CampaignOptions& options, Workers& workers,
                            CampaignResult& result) {
  if (guided_) return;  // a search meets the smallest program first
  // A cluster takes long to start, and so does a replay of all its faults.
  CampaignOptions on_running = options;
  std::unique_ptr<Backend> cluster;
  if (options.tries_again && options.shrink && !workers.empty()) {
    cluster = static_cast<BackendWorker&>(*workers.front()).release_cluster();
  }
  const bool has_cluster = cluster != nullptr;
  on_running.make_backend =
      first_then(std::move(cluster), [&options] { return options.make_backend(); });
  if (options.tries_again) workers.clear();  // two backends of one kind may conflict
  // If each run has a new store, earlier runs cannot matter, and a shrunk run that fails says all.
  const bool shrinks_first = options.shrink && (result.declared.starts_afresh || has_cluster);
  if (options.tries_again && !shrinks_first) look_again(options, result);
  if (options.shrink) {
    Backend* const backend = workers.empty() ? nullptr : workers.front()->backend();
    shrink_found(on_running, backend, result);
  }
  if (options.tries_again && shrinks_first) look_again(options, result);
  for (FoundViolation& found : result.found) {
    add_node_log_notes(found);
    // A run that never reproduced is of no use to the corpus.
    if (!found.shrunk_comes_first() && found.folder_replays.fails == 0) found.plan_run.reset();
  }
}

std::function<Result<std::unique_ptr<Backend>>()> first_then(
    std::unique_ptr<Backend> first, std::function<Result<std::unique_ptr<Backend>>()> make) {
  const auto kept = std::make_shared<std::unique_ptr<Backend>>(std::move(first));
  return [kept, make = std::move(make)]() -> Result<std::unique_ptr<Backend>> {
    if (*kept != nullptr) return std::exchange(*kept, nullptr);
    return make();
  };
}

std::shared_ptr<Subject> subject_of(const CampaignOptions& options) {
  if (options.subject != nullptr) return options.subject;
  if (!options.guided) return make_seeded_subject();
  return std::make_shared<BackendSubject>(options.guided);
}

}  // namespace causalcheck
