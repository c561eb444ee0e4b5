#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/backend.h"
#include "harness/campaign/artifacts.h"
#include "harness/campaign/campaign_summary.h"
#include "harness/campaign/known/known_failures.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/broken_guarantee.h"
#include "harness/run/run.h"
#include "harness/run/schedule/watchdog.h"
#include "harness/shrink/shrink.h"
#include "harness/store/served_store.h"
#include "harness/store/settings.h"
#include "harness/support/result.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Where a campaign stands, for people.
struct CampaignProgress {
  std::uint64_t runs = 0;
  std::uint64_t events = 0;
  std::uint64_t broke = 0;   // runs in which something broke
  std::uint64_t faults = 0;  // that fired
  std::chrono::nanoseconds elapsed{};
  /// Until the time is up, or the seeds are, as far as can be told.
  std::optional<std::chrono::nanoseconds> left{};
  std::string stage{};  // "12 of 161 programs left", where there is such a thing to say
  [[nodiscard]] double events_per_second() const;
};

enum class OnViolation : std::uint8_t { kStop, kKeepGoing };

/// How a person runs something of a campaign again.
struct AgainCommands {
  std::function<std::string(std::uint64_t seed)> seed{};
  std::function<std::string(const std::string& folder)> folder{};
};

struct CampaignResult;
struct FoundViolation;
class Subject;

enum class SubjectKind : std::uint8_t { kBackend, kSearch, kSyncEngine };

/// The runs of one plan under a guide, one after another.
class GuidedRuns {
 public:
  virtual ~GuidedRuns() = default;
  [[nodiscard]] virtual const Plan& plan() const = 0;
  [[nodiscard]] virtual Guide& guide() = 0;
  /// Takes note of the run that was just made; whether another one follows. Errors: why none can.
  [[nodiscard]] virtual Attempt<bool> go_on(const History& history, Verdict verdict) = 0;
};

struct CampaignOptions {
  /// What the plans range over; `plan.backend` is the backend as the user named it.
  PlanOptions plan{};
  /// Makes one backend; called once for each job.
  std::function<Result<std::unique_ptr<Backend>>()> make_backend{};

  std::uint64_t first_seed = 1;
  /// How many seeds, from the first on, all shards together. Without it and without `time`: one.
  std::optional<std::uint64_t> runs{};
  /// No run begins after this much time, but for the first one.
  std::optional<std::chrono::nanoseconds> time{};
  /// This shard runs the seeds `shard`, `shard + shards`, ... counted from the first.
  std::uint64_t shard = 0;
  std::uint64_t shards = 1;
  std::uint32_t jobs = 1;
  OnViolation on_violation = OnViolation::kStop;

  SettingsOverride settings{};
  Grounding grounding = Grounding::kHappenedBefore;
  /// What may break without being a violation, and the file that says so; see accept_known.
  std::vector<KnownFailure> known{};
  std::string known_file{};
  /// As RunnerOptions has them.
  std::optional<CascadeTimes> times{};

  /// Where failing runs leave their artifacts; empty: nowhere.
  std::string out{};
  /// How the lowest seed of each kind of violation is shrunk when all runs are over; none: not at
  /// all. The budget is for each kind. Without a `stop` of its own the campaign's stands.
  std::optional<ShrinkOptions> shrink{};
  /// Set from outside, by a signal handler for instance: no run begins any more.
  const std::atomic<bool>* stop = nullptr;
  [[nodiscard]] bool stopped() const { return stop != nullptr && stop->load(); }
  /// Called on the job's thread before each run.
  std::function<void(std::uint64_t seed)> before_run{};
  /// Where these are not set: with the program `causalcheck`.
  AgainCommands again{};
  /// Whether the commands that run a violation again are tried before they are offered, on backends
  /// that are made anew when those of the jobs are gone (harness/shrink/replay). `make_backend` is
  /// called more often then.
  bool tries_again = false;
  /// Called with a sentence for people before a search among runs that may take a while.
  std::function<void(const std::string&)> on_search{};
  /// Called on the thread that called run_campaign, every `progress_interval` and at the end.
  std::function<void(const CampaignProgress&)> progress{};
  std::chrono::milliseconds progress_interval = std::chrono::milliseconds(500);
  /// A run without a successful call for so long ends the process; see Watchdog.
  std::chrono::milliseconds run_limit = Watchdog::kDefaultLimit;
  /// On threads: a call that is not back so long after its deadline ends the campaign.
  std::chrono::milliseconds stuck_after = std::chrono::seconds(5);
  /// Called with each of CampaignResult::problems as soon as it is there, on the thread that met
  /// it.
  std::function<void(const std::string&)> on_problem{};
  /// Called with what the runs have come to, while none is under way (see Intermission): first,
  /// every few seconds, at each new kind of violation, and before shrinking. On a job's thread.
  std::function<void(const CampaignResult&)> so_far{};
  /// What `so_far` was told in a campaign with these options: this one goes on from there.
  const CampaignResult* earlier = nullptr;
  /// Where set, a seed stands for these runs and not for the plan that it draws; null: for none.
  /// Called on the job's thread. Does not go with `shrink` and `tries_again`.
  std::function<std::unique_ptr<GuidedRuns>(std::uint64_t seed)> guided{};
  /// What the user has set. A stall timeout replaces `run_limit`.
  RunLimits limits{};
  /// Flags that a command needs to repeat these runs and that the members above do not imply, each
  /// after a space.
  std::string subject_flags{};
  /// What is tested, if not the seeded plans on `make_backend`. Its interface is private.
  std::shared_ptr<Subject> subject{};
  SubjectKind subject_kind = SubjectKind::kBackend;
  /// Whether `out` also gets the runs of CampaignResult::unknown_folders, and
  /// CampaignResult::errors are kept.
  bool keeps_unknown_runs = false;
  /// Called on a job's thread as soon as a failure is saved, once for each kind and job.
  std::function<void(const FoundViolation&)> on_found{};
  /// With `tries_again`: how long all tries of one failure may take. A run that has begun ends.
  std::chrono::nanoseconds confirm_time = std::chrono::minutes(1);
  /// How a regression test gets at the store, if the backend cannot say.
  ServedStore served{};
  /// Whether the campaign adds targeted runs for the methods and faults that it has not tested yet.
  bool plans_evidence = false;
  /// With `plans_evidence`: the campaign may exceed `time` up to this while something is untested.
  std::optional<std::chrono::nanoseconds> max_time{};
  /// Of the user's test, for lines to paste into it: "node", "python", "go", "rust" or "cpp". Empty
  /// on the command line.
  std::string language{};
  /// The faults that were asked for by default or by a profile, and that this machine forbids. Each
  /// has its reason.
  std::map<std::string, std::string> forbidden_faults{};
  /// With `plans_evidence`, and for a simulated table: small programs get a share of the work.
  bool small_programs = false;
  /// If set, only as many of the `jobs` work as this says, and the others wait for it to rise.
  /// Needs `time`. From any thread.
  std::function<std::uint32_t()> jobs_for_load{};
  /// If set, it gets the history of the run of `first_seed` as a file, unless it has one.
  std::shared_ptr<std::string> first_history{};
  bool is_max_time_given = false;  // by the user, and not by a default budget
};

/// A kind of violation that a campaign met, and the lowest seed that showed it.
struct FoundViolation {
  std::uint64_t seed = 0;
  std::uint32_t plan_events = 0;  // of the options with which the seed drew its plan
  std::uint64_t run = 0;  // which one of the campaign it was, from 1; under a guide, of its job
  StrategyKind strategy = StrategyKind::kUniform;
  Guarantee guarantee = Guarantee::kCausal;  // the first one broken, in report order
  std::string fingerprint{};
  std::string sentence{};
  std::string explanation{};  // of every violation in that run, for people
  std::string to_accept{};  // as lines_to_accept has it; empty without CampaignOptions::known_file
  std::string plan_hash{};
  /// With its choices. The shrunk one, where that comes first.
  Plan plan{};
  /// And on threads the run of it whose calls, in their order, fail again (Runner::replay).
  std::optional<HistoryFile> plan_run{};
  /// Runs the seed again, with the runs before that it needs. Where the seed alone makes another
  /// run, it replays `folder`, and is empty without one.
  std::string command{};
  std::string folder{};              // its artifact; empty when there is none
  std::uint64_t runs = 0;            // that showed this kind
  std::chrono::nanoseconds after{};  // from the start of the campaign to its first

  // With CampaignOptions::tries_again; else nothing was tried.
  Replays folder_replays{};       // of the run in `folder`
  Replays command_replays{};      // of `command`
  std::uint64_t runs_before = 0;  // in the same process, without which it does not fail

  // When it was shrunk; else `shrunk_explanation` is empty.
  std::uint64_t events = 0;         // publishes and observations of the run, without the drain
  std::uint64_t shrunk_events = 0;  // and of the shrunk one
  std::string shrunk_sentence{};
  std::string shrunk_explanation{};  // of every violation in it, for people
  std::vector<BrokenGuarantee> shrunk_broken{};
  std::string shrunk_folder{};    // its artifact; empty when there is none
  std::uint64_t shrink_runs = 0;  // that it took
  bool shrink_finished = false;   // nothing smaller was left to try
  Replays shrunk_replays{};       // of it

  // Of a sync engine, where `plan` has only the seed, the engine and the environment.
  std::string sync_plan{};      // as a file
  std::string sync_findings{};  // of the recorded run, as a JSON array

  /// What the history of `plan` does not show: its unusual values, and what to declare.
  std::vector<std::string> notes{};

  // When it was shrunk as a script; else 0 and empty.
  std::uint64_t calls = 0;  // of the recorded run, with its final reads
  std::uint64_t shrunk_calls = 0;
  std::uint64_t shrunk_faults = 0;
  std::string shrunk_fingerprint{};  // it may be another violation with the same symptom
  /// It is no violation, but an error that no fault explains. `guarantee` then says nothing.
  bool is_error = false;
  /// The main failure alone, of the run that comes first. Empty for a sync engine.
  std::string counterexample{};
  std::string test_file{};  // a regression test in `shrunk_folder`; empty if there is none

  // If `fingerprint` is that of a cause; else empty.
  std::string cause{};  // Violation::cause
  std::string kind{};   // its kind_fingerprint

  // Of an error, as in RunResult.
  bool went_down = false;
  bool has_hung = false;

  std::string headline{};   // of `counterexample`
  std::string thrown_at{};  // the function and statement of an exception, if they are its cause
  /// Of the recorded run. A checkpoint does not keep it.
  std::shared_ptr<const Report> report{};

  /// The fingerprint that a replay has to show. One run alone may not reveal the cause.
  [[nodiscard]] const std::string& replays_as() const { return kind.empty() ? fingerprint : kind; }
  /// The shrunk run is the one to look at first. A script says itself how many tries it needs.
  [[nodiscard]] bool shrunk_comes_first() const {
    return !shrunk_explanation.empty() &&
           (shrunk_calls > 0 ? shrunk_replays.fails > 0 : shrunk_replays.reliable());
  }
  /// The artifacts of this violation, the one to look at first in front.
  [[nodiscard]] std::vector<std::string> folders() const;
};

/// What a campaign came to.
struct CampaignResult {
  CampaignSummary summary{};
  CampaignVerdict verdict{};
  /// The lowest seed first.
  std::vector<FoundViolation> found{};
  /// Of each guarantee that some run broke.
  AllExamples examples{};
  /// Those of the options, with the runs that showed them.
  std::vector<KnownFailure> known{};
  /// The campaign ended at a run that has no verdict.
  std::optional<RunFailure> failure{};
  std::uint64_t failed_seed = 0;
  /// Artifacts that could not be written, and why.
  std::vector<std::string> problems{};
  bool interrupted = false;  // by `stop`: seeds, or violations to be shrunk, were left
  bool overdue = false;      // the campaign ended at a run that did not end in its time
  std::chrono::nanoseconds elapsed{};
  BackendDeclaration declared{};
  std::uint64_t seeds_done = 0;  // of this shard, from its first on
  /// Where a search has to continue. Empty when nothing is left, and for other subjects.
  std::vector<std::uint64_t> position{};
  /// The artifacts of the first runs without a verdict, kUnknownRunsKept at most. A campaign that
  /// is unknown for another reason keeps its last run.
  std::vector<std::string> unknown_folders{};
  /// The first run in which a call failed without a fault, if nothing broke. It is saved and shrunk
  /// like a violation. The verdict goes by the rate of such errors.
  std::vector<FoundViolation> errors{};
  /// If the verdict is unknown because the time ended: an estimate of how much more is needed.
  std::optional<std::chrono::nanoseconds> time_needed{};
  /// The work of all jobs on each kind of CampaignSummary::kinds, and on kTrialCalls.
  std::map<std::string, std::chrono::nanoseconds> time_by_kind{};
};

inline constexpr const char* kTrialCalls = "trial-calls";

inline constexpr std::size_t kUnknownRunsKept = 5;
/// Their directory, below CampaignOptions::out.
inline constexpr const char* kUnknownRunsFolder = "unknown";

/// The share of seeds that run twice, whose two histories are then compared: one in this many, and
/// the first one of each shard always.
inline constexpr std::uint64_t kCompareOneIn = 20;

/// Runs plan after plan on a backend and sums up what came of it.
///
/// Each job runs whole plans, on a thread and a backend of its own. Seeds are handed out in
/// ascending order. With kStop no seed begins after one that showed a violation, so that the lowest
/// failing seed is found whatever the number of jobs. Of each kind of violation the lowest seed
/// leaves an artifact, when it was also seen to fail in the same way from its saved plan.
///
/// Where two runs of one plan differ and either breaks, that violation is reported. If neither
/// does, it is a failure of kind kInternal, which says the first line that differs. Backends on
/// threads are not asked for the same bytes twice.
///
/// A run that does not end in its time has no verdict. The third one in a row ends the campaign,
/// whose verdict is then unknown unless something broke before, and so does one with a call that
/// never came back: the backend is left to leak then, for it is still in use.
[[nodiscard]] CampaignResult run_campaign(const CampaignOptions& options);

/// The strategy of a campaign that names none, however its seeds were chosen.
[[nodiscard]] inline std::optional<StrategyKind> default_strategy(Execution execution) {
  if (execution == Execution::kDeterministic) return StrategyKind::kRarePaths;
  return std::nullopt;
}

/// The command that runs these seeds as the campaign does.
[[nodiscard]] std::string seeds_command(const CampaignOptions& options, const SeedFlags& seeds);

/// The command that runs `seed` again, and the one that replays what lies in `folder`.
[[nodiscard]] std::string again_command(const CampaignOptions& options, std::uint64_t seed);
[[nodiscard]] std::string again_command(const CampaignOptions& options, const std::string& folder);
/// The flags, each after a space, that `replay` needs since no saved file holds them.
[[nodiscard]] std::string replay_flags(const CampaignOptions& options);

/// A command that shows a violation again.
struct WayBack {
  std::string command{};
  Replays replays{};     // of it; nothing where it was not tried
  std::string folder{};  // the artifact that it runs; empty when it runs a seed
  /// "Again: ..." and, where it was tried, a line that says how often it worked.
  [[nodiscard]] std::string text() const;
};

/// The commands to offer with `found`, the best one first. What was tried and never worked is left
/// out, unless nothing did.
[[nodiscard]] std::vector<WayBack> ways_back(const CampaignOptions& options,
                                             const FoundViolation& found);

/// How long a run may go without a successful call, in real time.
[[nodiscard]] std::chrono::milliseconds run_limit(const CampaignOptions& options);

/// The same for a run on threads: soon enough that it is given up before the Watchdog ends the
/// process.
[[nodiscard]] ThreadsLimits threads_limits(const CampaignOptions& options);

/// For a runner that judges as the campaign does. `instance` is that of RunnerOptions.
[[nodiscard]] RunnerOptions judged_as(const CampaignOptions& options, std::string instance);

/// Whether such a campaign can be run. Errors: the first option that is out of its range.
[[nodiscard]] Attempt<void> validate(const CampaignOptions& options);

}  // namespace causalcheck
