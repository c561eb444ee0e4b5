#pragma once

#include <algorithm>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/model/table_offer.h"
#include "harness/campaign/evidence.h"
#include "harness/campaign/levels/level_ladder.h"
#include "harness/campaign/machine_load.h"
#include "harness/campaign/offered.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/replay/saved_options.h"
#include "harness/campaign/subject.h"
#include "harness/campaign/table_pace.h"
#include "harness/run/inconclusive.h"
#include "harness/run/run_again.h"
#include "harness/shrink/causes/cause_pass.h"
#include "harness/shrink/causes/known_causes.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/owns_cluster.h"
#include "harness/store/owns_folder.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/simulated.h"
#include "harness/workload/disk/folder_planner.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/survey/api_survey.h"
#include "harness/workload/table/point_draws.h"
#include "harness/workload/table/small_draws.h"

namespace causalcheck {

/// Draws and runs the plans of one job on its backend.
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
      TableOffer offer = offer_of(api);
      if (may_be_slow) offer.probe_failure.clear();
      planner_.emplace(
          std::move(offer), [this](const Plan& plan) { return survey(plan); },
          [this] { return pace_.are_trials_late(); });
      if (powers.simulation != nullptr) planner_->postpone_fill();
    }
    const bool has_scripts = powers.api == nullptr || offer_of(powers.api).takes_cascade ||
                             offer_of(powers.api).takes_stretches;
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
    return has_stuck_call_ || (session_ != nullptr && session_->runner.abandoned());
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
      if (options_.max_time) folder_planner_->require_images(kImagesOfAFolderMin);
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
      pace_.end_seed();
      // A shard may have no other seeds, and has to run all of its own.
      if (folder_planner_ && options_.shards == 1 &&
          folder_planner_->skips_seed(options_.plan, seed, options_.time.value_or(Time::max())))
        return false;
      plan_ = draw_plan(options_.plan, seed);
      takes_points_ = false;
      may_hold_later_ = is_small_program(seed);
      if (folder_planner_ && folder_planner_->complete(options_.plan, plan_)) {
        takes_points_ = !folder_planner_->records();
        return !is_postponed();
      }
      if (planner_) {
        const KindOfRun kind = planner_->kind_of(options_.plan, plan_);
        if (!pace_.admits(kind, std::chrono::steady_clock::now() - attached_)) return false;
        std::string seen = planner_->complete(options_.plan, kind, plan_);
        if (!seen.empty()) seen_in_survey_ = std::move(seen);
        if (!seen_in_survey_.empty()) return true;
        if (!is_at_scale(kind) && is_postponed()) return false;
        pace_.fit(std::chrono::steady_clock::now() - attached_, plan_);
        takes_points_ = !is_at_scale(kind);
      }
      if (causes_ != nullptr && is_of_api(plan_.script)) causes_->avoid(plan_);
      return true;
    }
    runs_.reset();
    runs_ = guided_(seed);
    if (runs_ != nullptr) plan_ = runs_->plan();
    return runs_ != nullptr;
  }
  [[nodiscard]] Attempt<std::uint32_t> select(const CorpusEntry& entry) override {
    if (!entry.sync_plan.empty()) return Refusal::because("it is the plan of a sync engine");
    runs_.reset();
    may_hold_later_ = false;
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
    const auto run_once = [&] {
      if (folder_planner_) folder_planner_->begin_run(plan_);
      RunResult made = watched(run_plan);
      if (folder_planner_) folder_planner_->end_run(plan_);
      return made;
    };
    const bool takes_points = std::exchange(takes_points_, false);
    if (takes_points) arm_known_points();
    std::size_t known = buggify_names_.size();
    RunResult result = run_once();
    // A seed has to mean the same in a campaign that has not met these names yet.
    while (takes_points && std::exchange(known, buggify_names_.size()) < buggify_names_.size() &&
           !result.failure && result.report.verdict != Verdict::kBreaks && arm_known_points())
      result = run_once();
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
  [[nodiscard]] Attempt<bool> has_more(Verdict verdict) override {
    if (causes_ != nullptr && !has_learned_ && is_of_api(plan_.script)) learn_cause(verdict);
    if (folder_planner_ && verdict != Verdict::kBreaks) {
      return folder_planner_->go_on(plan_, runner().bare_history(), [this] {
        const bool is_owed = options_.max_time && folder_planner_->owes_images();
        return is_owed ? is_past(options_.max_time) : is_over();
      });
    }
    holds_later_ = std::exchange(may_hold_later_, false) && verdict == Verdict::kHolds &&
                   runner().simulation() != nullptr &&
                   hold_later(runner().simulation()->work().gates,
                              offer_of(powers_of(*backend_).api).library.has_storage_calls, plan_,
                              runner().simulation()->work().commit);
    if (holds_later_) return true;
    return runs_ == nullptr ? Attempt<bool>(false) : runs_->go_on(runner().bare_history(), verdict);
  }
  void count(CampaignSummary& summary) const override {
    if (offered_) summary.coverage.merge(*offered_);
    offered_.reset();
    if (planner_) planner_->add_news(summary.coverage);
  }
  void count_between_runs(CampaignSummary& summary) override {
    if (folder_planner_) folder_planner_->add_news(summary.faults, summary.coverage);
    if (holds_later_) ++summary.aimed_runs[Aim{Aim::Goal::kSmallProgram}.name()];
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
  [[nodiscard]] Attempt<SavedRun> save(const Report& report, FoundViolation& found) override;
  [[nodiscard]] Attempt<SavedRun> save_unknown(const std::string& out, const std::string& why,
                                               const std::string& command) override;

 private:
  struct Watched {
    Watched(Backend& backend, const RunnerOptions& how, WatchList& watches)
        : options(how), runner(backend, how), watch(runner.watched_by(watches)) {}
    const RunnerOptions options;
    Runner runner;
    Watch watch;
  };

  [[nodiscard]] bool is_past(std::optional<std::chrono::nanoseconds> limit) const {
    return options_.stopped() || (limit && std::chrono::steady_clock::now() - attached_ > *limit);
  }
  [[nodiscard]] bool is_over() const {
    if (!options_.time) return options_.stopped();
    return is_past(*options_.time + allowance_.after(std::chrono::steady_clock::now() - attached_));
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
    buggify_names_.insert(result.buggify_names.begin(), result.buggify_names.end());
    if (planner_ && !result.failure)
      pace_.note(runner().bare_history(), std::chrono::steady_clock::now() - began);
    return result;
  }
  /// Whether that has changed the plan.
  bool arm_known_points() {
    if (buggify_names_.empty()) return false;
    const TableOffer offer = offer_of(powers_of(*backend_).api);
    return arm_points(buggify_names_, offer.network ? offer.network->nodes : 0, plan_);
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
    planner_->note_steps(result.coverage.other_steps);
    if (planner_->may_trial_fail()) return result.failure ? nullptr : &runner().bare_history();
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
  void drop_needless_overlaps(RunResult& result);
  void name_faults(RunResult& result);
  Cause reduce_failure(RunResult& result);
  void find_level(RunResult& result);
  void learn_cause(Verdict verdict);
  std::optional<std::string> difference(const Plan& again, RunResult& second);
  std::vector<SimulatedStep> confirm(FoundViolation& found);
  [[nodiscard]] Attempt<SavedRun> write_run(const std::string& out, const Plan& plan,
                                            const HistoryFile& file, const Report& report,
                                            const std::string& command,
                                            const std::vector<SimulatedStep>& steps);

  const CampaignOptions& options_;
  const BackendSubject::Guided& guided_;
  std::unique_ptr<Backend> backend_;
  const std::shared_ptr<KnownCauses> causes_;  // null unless failures are told apart
  bool has_learned_ = false;                   // the cause of the last run
  std::uint64_t calls_before_ = 0;             // of the last run, if it has been reduced
  std::string thrown_at_{};                    // of its cause
  mutable std::optional<Coverage> offered_;    // until it is counted
  mutable std::optional<ApiPlanner> planner_{};
  std::set<std::string> named_{};          // the fingerprints that `name_faults` has made
  std::string seen_in_survey_{};           // what went wrong there; the next run cannot hold
  std::set<std::string> buggify_names_{};  // that runs have reached
  bool takes_points_ = false;              // the next run is the first of a drawn script
  bool may_hold_later_ = false;            // the last run was the first of a small program
  bool holds_later_ = false;               // the next one is its second
  TablePace pace_{options_};
  LoadAllowance allowance_{options_};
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

}  // namespace causalcheck
