#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/run/run_again.h"
#include "harness/shrink/budget.h"
#include "harness/shrink/causes/cause_pass.h"
#include "harness/shrink/scripts/symptom.h"
#include "harness/shrink/shrink.h"
#include "harness/store/offers_api.h"

namespace causalcheck {

/// Entries are made plainer one by one only up to this size. Then each such step is a gain.
inline constexpr std::size_t kReadableScript = 40;

/// What a candidate runs on.
struct TrialRunner {
  Runner& runner;
  Watch& watch;
  const OffersApi* api = nullptr;  // of the runner's backend
};

/// The runner for the next run: always the same one, or one in a new process each time. None if no
/// run can be made any more.
using RunnerSource = std::function<std::optional<TrialRunner>()>;

/// What decides whether a plan on threads fails again.
enum class Recurrence : std::uint8_t {
  kByRaces,  // among the calls that overlap
  kByLag,    // replicas lag by chance, so that even calls in sequence need the rounds of a race
  kBySeed,   // as Runner::has_seeded_threads
  kAlways,   // each plan always does the same, so that one run decides
};

/// The limit of ShrinkOptions that has been reached.
enum class ShrinkLimit : std::uint8_t { kNone, kTime, kRuns };

/// Runs the candidates of one shrinking within its budget, and keeps the best so far.
///
/// On threads a candidate is accepted once it has failed twice. How many runs it gets for that
/// follows from its overlaps and from how often the best one fails. In virtual time a candidate
/// runs under random schedules, and the first that fails is kept with its choices. Threads that a
/// seed schedules get another seed for each run of a candidate, and the first that fails is kept.
class ScriptTrials {
 public:
  /// `failing` has a script. `symptom` and `options` outlive this object.
  ScriptTrials(RunnerSource runners, const Plan& failing, bool on_threads, Recurrence recurrence,
               const Symptom& symptom, const ShrinkOptions& options);

  /// True if `script` is accepted. `least_rounds` are for a failure that may be rarer.
  bool attempt(CallScript script, std::uint32_t least_rounds = 1) {
    return attempt(base_, std::move(script), least_rounds);
  }
  /// The same with other members of the plan.
  bool attempt(const Plan& base, CallScript script, std::uint32_t least_rounds = 1);
  /// Accepts `script` if it fails `times` in a row.
  bool attempt_steady(const CallScript& script, std::uint32_t times);
  /// Accepts `script` if it fails in one of a few runs, even if the time is used.
  bool attempt_anyway(const CallScript& script);
  /// The same of a whole plan with its choices, even if the runs are used. That counts as a gain.
  bool confirm(const Plan& plan);
  bool confirm(const Plan& plan, std::uint32_t rounds);
  /// Accepts `script` if it fails at all in many runs, before `share` of the time is used.
  bool attempt_rare(const CallScript& script, double share);
  /// The cause of `wrong`, which `history` of `plan` has shown. Its runs may take half of the
  /// budget. None if that runs out. A plainer script that shows the cause is accepted.
  std::optional<Cause> name_cause(const Plan& plan, const History& history, const Violation& wrong);
  /// Gives up the best script, unless no run can be made to find another.
  void drop_best() {
    if (!must_stop()) best_.reset();
  }
  /// Runs the best script until its failure rate is roughly known.
  void measure();

  /// Marked, with all spans. Until a candidate is accepted, it is what `begin_with` was given.
  [[nodiscard]] const CallScript& script() const { return script_; }
  void begin_with(CallScript script) { script_ = std::move(script); }
  [[nodiscard]] const Plan& base() const { return base_; }
  [[nodiscard]] bool has_failed() const { return best_.has_value(); }
  [[nodiscard]] bool is_seeded() const { return recurrence_ == Recurrence::kBySeed; }
  [[nodiscard]] bool is_steady() const { return is_seeded() || fails_ >= kSteadyShare * tries_; }
  [[nodiscard]] bool is_spent() const;
  [[nodiscard]] ShrinkLimit limit_reached() const;
  [[nodiscard]] const ShrinkBudget& budget() const { return budget_; }
  /// Whether less than `share` of the time is used. That is for races, whose delays take real time.
  [[nodiscard]] bool is_before(double share) const { return budget_.time_used() < share; }
  /// Keeps the current plan, and from now on each one that is a quarter shorter than the last.
  void keep_steps();
  /// Those plans, which end with the best one. No more are kept.
  [[nodiscard]] std::vector<Plan> take_steps();
  /// None if no candidate failed.
  [[nodiscard]] std::optional<ShrinkResult> result() const;
  /// No more runs are made once `is_small_enough` accepts the best one. It may be null.
  void stop_at(std::function<bool(const History&)> is_small_enough) {
    is_small_enough_ = std::move(is_small_enough);
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr double kSteadyShare = 0.9;

  [[nodiscard]] Plan plan_of(Plan base, CallScript calls) const;
  /// Whether a schedule of `plan` may pause or kill a client between its storage calls.
  [[nodiscard]] bool interrupts_calls(const Plan& plan) const;
  [[nodiscard]] std::uint32_t rounds_for(const Plan& plan) const;
  [[nodiscard]] bool repeats() const { return recurrence_ == Recurrence::kAlways; }
  [[nodiscard]] bool are_runs_used() const { return runs_ - runs_of_cause_ >= options_.runs_max; }
  [[nodiscard]] bool must_stop() const;
  struct Trial {
    TrialRunner on;
    RunResult result;
  };
  /// None if no run can be made any more.
  std::optional<Trial> run_once(const Plan& plan, Guide* guide);
  /// Runs `plan` once. If it fails, its evidence is in `last_`.
  bool fails(const Plan& plan, Guide* guide = nullptr);
  [[nodiscard]] Plan with_next_seed(const Plan& plan);
  std::optional<Replays> try_on_threads(const Plan& plan, std::uint32_t rounds);
  bool fails_by_late_fault(const Plan& plan, const ShrinkBudget::Mark& began);
  std::optional<Replays> try_schedules(const Plan& plan, std::uint32_t rounds);
  std::optional<Replays> try_other_schedules(Plan plan, std::uint32_t rounds,
                                             const ShrinkBudget::Mark& began);
  void accept(const Plan& base, CallScript script, Replays replays);

  const RunnerSource runners_;
  const bool on_threads_;
  const Recurrence recurrence_;
  const Symptom& symptom_;
  const ShrinkOptions& options_;
  ShrinkBudget budget_{options_};
  const std::uint64_t calls_before_;
  Plan base_;  // without a script
  CallScript script_{};
  std::optional<std::vector<std::uint32_t>> first_choices_;  // of the failing plan
  std::uint32_t late_site_ = 0;     // of the last aimed fault that worked, counted from the end
  FaultSet faults_inside_calls_{};  // that the simulation offers
  Choices draws_;
  std::optional<ShrinkResult> best_{};
  ShrinkResult last_{};
  // Of the last few accepted scripts, the older ones with less weight.
  double fails_ = 0;
  double tries_ = 0;
  std::map<std::size_t, std::uint32_t> rounds_given_{};  // by a hash of the plan
  std::vector<Plan> steps_{};
  std::uint64_t runs_ = 0;
  std::uint64_t runs_of_cause_ = 0;  // of those; they do not count against ShrinkOptions::runs_max
  std::function<bool(const History&)> is_small_enough_{};
  std::map<std::size_t, std::uint64_t> seeds_tried_{};  // by a hash of the plan
  // Calls in sequence have needed a schedule, as those of a device that syncs meanwhile do.
  bool races_with_background_ = false;
  bool has_no_runner_ = false;
  bool is_confirming_ = false;
};

}  // namespace causalcheck
