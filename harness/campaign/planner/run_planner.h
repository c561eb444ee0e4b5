#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/campaign/planner/job_pace.h"
#include "harness/campaign/planner/kind_shares.h"
#include "harness/campaign/planner/wanted_targets.h"
#include "harness/campaign/planner/work_clock.h"

namespace causalcheck {

class SiteLedger;

/// What the planner has to know of the worker of a job.
struct PlannedWorker {
  TargetSupport targets = TargetSupport::kNone;
  const KindDeck* deck = nullptr;     // null if its runs have no kinds, or they are not known yet
  JobPace* pace = nullptr;            // null if its runs cannot be shortened
  const SiteLedger* sites = nullptr;  // null if it aims no faults at sites
};

/// Decides what each job of a campaign runs next, and when the campaign is over. Thread-safe.
///
/// Missing evidence comes first, in targeted runs on top of the ordinary seeds. A timed campaign of
/// a table begins with them. Other timed campaigns make them after a quarter of the time, and one
/// with counted runs after its last seed.
///
/// Then comes the kind that is furthest behind its share of the work, and the job leaves out seeds
/// until it meets one of that kind. A default budget goes on until each kind has had its share.
/// Counted runs take every seed, so that they repeat. So do runs with long faults, whose kinds and
/// targets take turns from seed to seed.
///
/// At last, a default budget gives the seeds of surveys their turn again, for the sites that they
/// owe.
class RunPlanner {
 public:
  struct Step {
    enum class Action : std::uint8_t { kEnd, kOutOfTime, kTargetedRun, kNextSeed };
    Action action = Action::kEnd;
    std::uint64_t targeted_seed = 0;
    std::optional<KindOfRun> kind{};  // that `deck` has to give the next seed
    const KindDeck* deck = nullptr;
  };

  /// Both outlive this object. With `is_guided`, a seed stands for many runs.
  RunPlanner(const CampaignOptions& options, const WorkClock& clock, bool is_guided);

  /// The campaign continues one in which the kinds have had this work.
  void go_on_from(const std::map<std::string, Time>& time_by_kind) { earlier_ = time_by_kind; }

  /// What the job `number` does next. A targeted run is counted in its `summary`.
  [[nodiscard]] Step next(std::uint32_t number, const PlannedWorker& worker, bool has_seeds,
                          CampaignSummary& summary);
  /// After the last run of that step, or when the worker has left its seed out.
  void end_step(std::uint32_t number, const PlannedWorker& worker, bool has_run);

  /// Whether the budget is used up. Some runs may still follow.
  [[nodiscard]] bool is_late() const;
  /// The longest that any job has spent on trial calls.
  [[nodiscard]] Time time_in_trials() const { return time_in_trials_; }

 private:
  struct Job {
    CampaignSummary summary{};    // as last seen; needs `mutex_`
    std::uint64_t next_look = 0;  // the number of its runs at which it looks at the evidence again
    bool follows_target = false;
    std::optional<KindOfRun> kind{};    // of its current seed, if the planner has chosen that
    std::set<std::uint64_t> resumed{};  // the seeds of surveys
    std::optional<std::uint64_t> small_programs{};  // the seeds of those that it has had
  };
  struct Evidence {
    std::optional<Target> target{};
    std::uint64_t turn = 0;  // the runs that all jobs have made for it
    bool can_wait = false;   // no verdict depends on it
    bool wants_seeds = false;
    bool wants_short_runs = false;
    bool is_worth_runs = true;
  };

  [[nodiscard]] BudgetPhase phase(bool has_seeds) const;
  [[nodiscard]] bool makes_targeted_runs() const;
  [[nodiscard]] Step plan_step(std::uint32_t number, const PlannedWorker& worker, BudgetPhase phase,
                               CampaignSummary& summary);
  [[nodiscard]] Evidence look_at_evidence(Job& job, const PlannedWorker& worker, BudgetPhase phase,
                                          const CampaignSummary& summary);
  [[nodiscard]] Step choose_seed(Job& job, const KindDeck* deck, bool is_over,
                                 const Evidence& evidence, const CampaignSummary& summary);
  [[nodiscard]] bool is_sweep_of_nodes_due(BudgetPhase phase) const;
  [[nodiscard]] std::optional<Time> time_of_seed(const Step& step);

  const CampaignOptions& options_;
  const WorkClock& clock_;
  const bool is_guided_;
  std::atomic<bool> has_begun_{false};
  std::atomic<std::uint64_t> ordinary_seeds_{0};
  std::atomic<std::uint64_t> sweeps_of_nodes_{0};
  std::atomic<Time> time_in_trials_{};
  std::map<std::string, Time> earlier_{};
  std::mutex mutex_{};
  std::vector<Job> jobs_;
  std::optional<KindDeck> deck_{};  // the first that any job has had
  std::optional<KindShares> shares_{};
};

/// If more time would give `result` a verdict, adds how much to its reason. Its runs took `spent`.
void estimate_time_needed(CampaignResult& result, Time spent);

}  // namespace causalcheck
