#pragma once

#include <algorithm>
#include <set>
#include <utility>

#include "checker/explain.h"
#include "checker/explain/counterexample.h"
#include "checker/model/table_offer.h"
#include "harness/campaign/evidence.h"
#include "harness/campaign/levels/level_ladder.h"
#include "harness/campaign/offered.h"
#include "harness/campaign/planner/script_fit.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/replay/saved_options.h"
#include "harness/campaign/subject.h"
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
#include "harness/workload/disk/node_sweep.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/survey/api_survey.h"
#include "harness/workload/table/point_draws.h"
#include "harness/workload/table/small_draws.h"

namespace causalcheck {

/// Draws and runs the plans of one job on its backend.
class BackendWorker final : public Worker {
 public:
  BackendWorker(const CampaignOptions& options, const BackendSubject::Guided& guided,
                std::unique_ptr<Backend> backend, std::shared_ptr<KnownCauses> causes,
                std::shared_ptr<SiteLedger> sites)
      : options_(options),
        guided_(guided),
        backend_(std::move(backend)),
        causes_(std::move(causes)),
        sites_(std::move(sites)),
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
      using enum FolderPlanner::Budget;
      folder_planner_.emplace(
          *powers.folder->disk_faults(), *sites_, deletes_of(powers.declared) != Deletes::kNone,
          !options.runs       ? kTime
          : options.runs == 1 ? kOneSeed
                              : kCount,
          FolderPlanner::Pace{[this] { return pace_.now(); },
                              [this] { return pace_.is_seed_over(); },
                              options.time.value_or(Time::max()),
                              options.max_time.value_or(options.time.value_or(Time::max()))},
          FolderPlanner::Table{powers.api, planner_ ? &*planner_ : nullptr, causes_.get()});
    }
    if (!planner_ && (folder_planner_ || !options.plan.kind.empty()))
      deck_.emplace(options.plan, StoreTraits{.is_in_folder = folder_planner_.has_value()});
  }

  [[nodiscard]] Backend* backend() const override { return backend_.get(); }
  /// After `detach`. Null unless the backend is a cluster.
  [[nodiscard]] std::unique_ptr<Backend> release_cluster() {
    return dynamic_cast<OwnsCluster*>(backend_.get()) == nullptr ? nullptr : std::move(backend_);
  }
  [[nodiscard]] BackendDeclaration declared() const override { return session_->runner.declared(); }
  [[nodiscard]] PlannedWorker planned() override {
    return {planner_ ? TargetSupport::kScripts : TargetSupport::kCascades,
            deck_ ? &*deck_ : nullptr, planner_ || deck_ || causes_ != nullptr ? &pace_ : nullptr,
            sites_.get()};
  }
  [[nodiscard]] std::string kind() const override { return deck_ ? kind_ : std::string(); }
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
    RunnerOptions how = judged_as(options_, name);
    if (folder_planner_) {
      if (options_.max_time) folder_planner_->require_images(kImagesOfAFolderMin);
      how.skips_call = [this](std::size_t place) { return folder_planner_->skips_call(place); };
    }
    if (planner_) how.is_late = [this] { return planner_->is_trial_late(); };
    how.has_run_for = [this](Time time) { return is_cut_short_ = pace_.now() - run_began_ > time; };
    session_ = std::make_unique<Watched>(*backend_, how, watches);
  }
  void detach() override {
    runs_.reset();
    // A call that never returned still uses the backend.
    if (abandoned()) static_cast<void>(backend_.release());
    session_.reset();
  }

  bool select(std::uint64_t seed) override {
    if (!guided_) return draw(seed);
    runs_.reset();
    runs_ = guided_(seed);
    if (runs_ != nullptr) plan_ = runs_->plan();
    return runs_ != nullptr;
  }
  [[nodiscard]] Attempt<std::uint32_t> select(const CorpusEntry& entry) override {
    if (!entry.sync_plan.empty()) return Refusal::because("it is the plan of a sync engine");
    runs_.reset();
    may_hold_later_ = sweeps_nodes_ = false;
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
    if (!refusal_.empty())
      return {.failure = RunFailure{
                  .kind = RunFailure::Kind::kMisuse, .text = refusal_, .is_bad_argument = true}};
    const auto run_plan = [&] {
      return runs_ == nullptr ? run_again(runner(), plan_, recorded_.calls())
                              : runner().run(runs_->plan(), runs_->guide());
    };
    const auto run_once = [&] {
      if (folder_planner_) folder_planner_->begin_run(plan_);
      RunResult made = watched(run_plan);
      if (folder_planner_ && folder_planner_->end_run(plan_)) is_shortened_ = true;
      if (is_cut_short_) is_shortened_ = true;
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
    if (sweeps_nodes_ && !result.failure)
      node_sweep_.note_run(result.sites_of_nodes, result.events, result.coverage);
    if (!guided_ && !recorded_.entry) find_level(result);
    const std::string seen = std::exchange(seen_in_survey_, {});
    if (!seen.empty() && result.report.verdict != Verdict::kBreaks && !result.report.cut_off) {
      cut_off_by("in the trial calls before the run: " + seen, result.report);
    }
    has_learned_ = false;
    calls_before_ = 0;
    thrown_at_.clear();
    if (causes_ != nullptr && !result.failure && runs_ == nullptr) {
      const Plan drawn = plan_;
      name_cause(result);
      if (!options_.known_file.empty()) name_faults(result);
      if (planner_ && !recorded_.entry) note_failure(drawn, result.report);
    }
    return result;
  }
  [[nodiscard]] Attempt<bool> has_more(Verdict verdict) override {
    if (causes_ != nullptr && !has_learned_ && is_of_api(plan_.script)) learn_cause(verdict);
    const bool keeps_going = options_.on_violation == OnViolation::kKeepGoing;
    if (folder_planner_ &&
        (verdict != Verdict::kBreaks || (keeps_going && folder_planner_->aims_error()))) {
      return folder_planner_->go_on(plan_, runner().bare_history(), [this] {
        const bool is_owed = options_.max_time && folder_planner_->owes_work();
        return is_owed ? pace_.is_past_cap() : pace_.is_over();
      });
    }
    if (sweeps_nodes_) return go_on_with_sweep_of_nodes();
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
    if (deck_ && !std::exchange(has_listed_kinds_, true)) {
      for (const KindDeck::Card& card : deck_->cards())
        summary.kinds.try_emplace(std::string(to_string(card.kind)));
    }
    if (std::exchange(is_shortened_, false) && deck_) ++summary.kinds[kind_].shortened;
  }
  void count_between_runs(CampaignSummary& summary) override {
    if (folder_planner_) folder_planner_->add_news(summary.faults, summary.coverage);
    if (holds_later_ && options_.plan.kind.empty())
      ++summary.aimed_runs[Target{KindOfRun::kSmallProgram}.name()];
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

  /// Tells when a search for a cause that begins now has had its share of the campaign's time.
  /// Known failures need the whole search, since half a cause matches no line.
  [[nodiscard]] std::function<bool()> deadline_of_cause() const {
    static constexpr int kShares = 5;
    return [this, began = pace_.now()] {
      return options_.time && options_.known_file.empty() &&
             pace_.now() - began > *options_.time / kShares;
    };
  }
  /// False if the seed is left out.
  bool draw(std::uint64_t seed);
  bool draw(const PlanOptions& options, std::uint64_t seed);
  bool draw_script(const PlanOptions& options);
  bool draw_run_at_sites(const PlanOptions& options);
  bool go_on_with_sweep_of_nodes();
  void choose_kind();
  bool fit_to_time();
  void note_failure(const Plan& drawn, const Report& report);
  Runner& runner() { return session_->runner; }
  template <class Run>
  RunResult watched(const Run& make_run) {
    is_cut_short_ = false;
    if (planner_) run_began_ = pace_.now();
    session_->watch.arm();
    RunResult result = make_run();
    session_->watch.disarm();
    buggify_names_.insert(result.buggify_names.begin(), result.buggify_names.end());
    if (planner_ && !result.failure) fit_.note(runner().bare_history(), pace_.now() - run_began_);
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
  const std::shared_ptr<SiteLedger> sites_;
  NodeSweep node_sweep_{*sites_, options_.runs > 1U};
  bool sweeps_nodes_ = false;                // in the runs of the selected seed
  bool has_learned_ = false;                 // the cause of the last run
  std::uint64_t calls_before_ = 0;           // of the last run, if it has been reduced
  std::string thrown_at_{};                  // of its cause
  mutable std::optional<Coverage> offered_;  // until it is counted
  mutable std::optional<ApiPlanner> planner_{};
  std::set<std::string> named_{};          // the fingerprints that `name_faults` has made
  std::string seen_in_survey_{};           // what went wrong there; the next run cannot hold
  std::set<std::string> buggify_names_{};  // that runs have reached
  bool takes_points_ = false;              // the next run is the first of a drawn script
  bool may_hold_later_ = false;            // the last run was the first of a small program
  bool holds_later_ = false;               // the next one is its second
  JobPace pace_{options_};
  ScriptFit fit_{};
  std::optional<KindDeck> deck_{};  // of a table only after its trial calls
  std::string kind_{};              // of the selected seed
  std::string refusal_{};           // why the store cannot have the kind that was asked for
  Time run_began_{};
  bool is_cut_short_ = false;          // the last run or trial, by `has_run_for`
  mutable bool is_shortened_ = false;  // the last run, until it is counted
  mutable bool has_listed_kinds_ = false;
  std::optional<FolderPlanner> folder_planner_{};
  LevelLadder ladder_{*backend_};
  std::string name_{};
  WatchList* watches_ = nullptr;
  std::unique_ptr<Watched> session_{};
  Plan plan_{};
  Recorded recorded_{};  // of a corpus entry
  std::unique_ptr<GuidedRuns> runs_{};
  std::vector<std::string> problems_{};
  bool has_stuck_call_ = false;   // of another runner than that of `session_`
  bool has_other_steps_ = false;  // two runs with one history did
};

}  // namespace causalcheck
