#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/campaign/corpus.h"
#include "harness/campaign/planner/run_planner.h"
#include "harness/campaign/saved_run.h"

namespace causalcheck {

class KnownCauses;

inline constexpr std::string_view kNondeterminismAdvice =
    "A store with threads, clocks or randomness of its own has to declare Execution::kThreads.";

/// Makes the runs of one job, on an instance of the subject that no other job uses.
///
/// It is made and destroyed on the campaign's thread. All calls from `attach` to `detach` come from
/// the job's thread.
class Worker {
 public:
  virtual ~Worker() = default;

  [[nodiscard]] virtual BackendDeclaration declared() const = 0;
  [[nodiscard]] virtual PlannedWorker planned() { return {}; }
  /// Of the selected seed. Empty unless its runs have kinds.
  [[nodiscard]] virtual std::string kind() const { return {}; }
  /// Null if the subject is no backend.
  [[nodiscard]] virtual Backend* backend() const { return nullptr; }
  /// `name` starts every name that the runs create in the store.
  virtual void attach(const std::string& /*name*/, WatchList& /*watches*/) {}
  virtual void detach() {}

  /// Selects what `run` runs: the plan of `seed`. False when the seed needs no run.
  [[nodiscard]] virtual bool select(std::uint64_t seed) = 0;
  /// Selects a saved plan, which outlives its runs. Returns how many runs have to pass before it
  /// counts as fixed. Errors: this subject cannot run it.
  [[nodiscard]] virtual Attempt<std::uint32_t> select(const CorpusEntry& entry) = 0;
  [[nodiscard]] virtual RunResult run() = 0;
  /// After a run: whether the selected seed has another one. Errors: the subject cannot go on.
  [[nodiscard]] virtual Attempt<bool> has_more(Verdict verdict) = 0;

  /// Repeats the last run into `second`, and says where the histories differ. The repetition
  /// becomes the last run.
  [[nodiscard]] virtual std::optional<std::string> repeat(RunResult& second) = 0;
  /// Adds to `summary` what the result of the last run has no field for.
  virtual void count(CampaignSummary& /*summary*/) const {}
  /// Likewise, what `has_more` has tested.
  virtual void count_between_runs(CampaignSummary& /*summary*/) {}
  /// True when a call never returned. No further run is possible.
  [[nodiscard]] virtual bool abandoned() const { return false; }
  /// Whether two runs of one plan may differ through the fault of the code under test. The campaign
  /// then goes on, so that it can still find a violation.
  [[nodiscard]] virtual bool may_leak() const { return false; }
  /// What the runs since the last call have to say beside their results.
  [[nodiscard]] virtual std::vector<std::string> take_problems() { return {}; }

  /// The history of the last run, as a file.
  [[nodiscard]] virtual std::string history_text() const = 0;
  /// One violation of the last run, in words.
  [[nodiscard]] virtual BrokenGuarantee describe(const Violation& violation) const = 0;
  /// Fills in the explanation and the plan of `found` from the last run, whose report is `report`,
  /// and saves the run in CampaignOptions::out unless that is empty. Errors: it was not saved.
  [[nodiscard]] virtual Attempt<SavedRun> save(const Report& report, FoundViolation& found) = 0;
  /// Saves the last run, which has no verdict because of `why`, in the directory `out`. Without a
  /// `why` it keeps its own verdict. `command` repeats its seed, or is empty. The folder is empty
  /// if `run` has saved it already. Errors: it was not saved.
  [[nodiscard]] virtual Attempt<SavedRun> save_unknown(const std::string& out,
                                                       const std::string& why,
                                                       const std::string& command) = 0;
};

using Workers = std::vector<std::unique_ptr<Worker>>;

/// What a campaign tests: a seeded backend, the programs of a search, or a sync engine. Jobs, time,
/// shards, checkpoints, the corpus, known failures and all output belong to the campaign.
class Subject {
 public:
  virtual ~Subject() = default;

  /// `options` outlives the worker. Errors: the store does not start.
  [[nodiscard]] virtual Result<std::unique_ptr<Worker>> make_worker(
      const CampaignOptions& options) = 0;
  /// After the last run: confirms and shrinks `result.found`. It may use or destroy `workers`.
  virtual void shrink(const CampaignOptions& options, Workers& workers, CampaignResult& result) = 0;

  // The rest is for a subject with a fixed number of seeds that have many runs each.

  [[nodiscard]] virtual std::optional<std::uint64_t> seeds() const { return std::nullopt; }
  /// For CampaignProgress::stage. Called while jobs run.
  [[nodiscard]] virtual std::string stage() { return {}; }
  /// Continues from CampaignResult::position.
  virtual void restore(const CampaignResult& /*earlier*/) {}
  /// Adds its position to `result`, and corrects the verdict. Called while no run is under way.
  virtual void conclude(CampaignResult& /*result*/) {}

  /// Whether `shrink` starts a store of its own, and so is called after a `result.failure` too.
  [[nodiscard]] virtual bool shrinks_after_failure() const { return false; }
};

/// The backends of CampaignOptions::make_backend, with one plan for each seed or with guided runs.
class BackendSubject : public Subject {
 public:
  using Guided = std::function<std::unique_ptr<GuidedRuns>(std::uint64_t seed)>;
  explicit BackendSubject(Guided guided = {}) : guided_(std::move(guided)) {}

  [[nodiscard]] Result<std::unique_ptr<Worker>> make_worker(
      const CampaignOptions& options) override;
  void shrink(const CampaignOptions& options, Workers& workers, CampaignResult& result) override;
  void conclude(CampaignResult& result) override;

 protected:
  [[nodiscard]] std::unique_ptr<Worker> worker_on(const CampaignOptions& options,
                                                  std::unique_ptr<Backend> backend);

 private:
  Guided guided_;
  std::shared_ptr<KnownCauses> causes_{};
  std::shared_ptr<SiteLedger> sites_{};
};

/// Hands out `first`, and then what `make` makes: a backend that was started to ask what it
/// supports need not be started again.
[[nodiscard]] std::function<Result<std::unique_ptr<Backend>>()> first_then(
    std::unique_ptr<Backend> first, std::function<Result<std::unique_ptr<Backend>>()> make);

/// CampaignOptions::subject, or the seeded backend where that is null.
[[nodiscard]] std::shared_ptr<Subject> subject_of(const CampaignOptions& options);

}  // namespace causalcheck
