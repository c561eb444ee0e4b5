#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "checker/checker.h"
#include "checker/verdict.h"
#include "harness/backend.h"
#include "harness/faults/fault_tally.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/call_outcomes.h"
#include "harness/run/record/hold_events.h"
#include "harness/run/run_limits.h"
#include "harness/run/schedule/threads_scheduler.h"
#include "harness/store/settings.h"
#include "harness/workload/cascade/cascade.h"
#include "harness/workload/cascade/latency.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

struct FaultTimeline;

class Simulated;
class Watch;
class WatchList;

/// Why a run has no verdict that speaks of the backend's consistency.
struct RunFailure {
  enum class Kind : std::uint8_t {
    kBackend,   // it could not be reset or opened, or this build cannot drive it
    kMisuse,    // the adapter broke the rules of harness/backend.h, or threw
    kOverdue,   // on threads: it did not end in its time; what the backend does is unknown
    kInternal,  // a bug of ours, or a run that hangs
  };
  Kind kind = Kind::kInternal;
  std::string text{};
  bool is_livelock = false;
  bool is_bad_argument = false;  // of kMisuse: the options ask for what the store cannot have
};

/// What the harness can and cannot put a backend through. The same for all its runs.
struct TestReach {
  std::array<bool, kFaultKindCount> unsupported{};  // faults, by FaultKind
  bool cuts_clients_only = false;                   // a partition separates no nodes
  bool faults_above_adapter = false;  // requests are lost between harness and adapter, not below it
  bool on_threads = false;
  bool fails_over = false;          // it has several nodes, which can undergo long faults
  bool simulated = false;           // an adapter program in lock step
  bool owns_folder = false;         // the harness can kill the store and cut its power
  bool has_network = false;         // its nodes run on a simulated network
  bool has_seeded_threads = false;  // as Runner has it
  bool damages_some_files = false;  // `corruption` spares those that the contract does not name
  bool operator==(const TestReach&) const = default;
};

/// An error of a call that no injected fault explains.
struct UnexplainedError {
  std::string fingerprint{};  // equal for errors of one kind
  std::string method{};
};

/// What one run came to. The history stays with the Runner.
struct RunResult {
  std::optional<RunFailure> failure{};  // then the rest says nothing
  Report report{};
  std::uint64_t events = 0;           // before the drain
  std::uint64_t switches_inside = 0;  // to another client, inside an operation
  std::uint64_t steps = 0;            // of the scheduler; on threads: calls of the backend
  Time virtual_time{};                // on threads: real time
  StrategyKind strategy = StrategyKind::kUniform;
  std::optional<HoldSummary> holds{};  // of a backend that holds messages back
  FaultCounts faults{};                // what was armed, and what became of it
  // Of a replay: the calls and returns that were recorded, and those made before their turn came.
  std::uint64_t turns = 0;
  std::uint64_t turns_early = 0;
  Latencies latencies{};    // on threads: of the calls that came back
  AllCallOutcomes calls{};  // not of a replay
  GuaranteeSet named{};     // by the user, one by one
  std::uint32_t clients = 0;
  bool interleaves = false;  // the scheduler is expected to switch clients inside operations
  std::uint64_t overlaps_inside = 0;  // a measure of how often calls overlapped inside the store
  TestReach reach{};
  std::optional<std::uint32_t> max_error_ppm{};  // as RunLimits has it
  AllValueOutcomes values{};                     // not of a replay
  LongFaultTally long_faults{};
  Coverage coverage{};  // not of a replay
  /// The first of each kind, if the store stayed up.
  std::vector<UnexplainedError> errors{};
  bool went_down = false;  // the backend exited or was killed for hanging, without a fault
  bool has_hung = false;   // the first of `errors` is a call of a table that did not return
  std::vector<std::string> buggify_names{};  // of the points that it has reached
  SitesOfNodes sites_of_nodes{};             // if its long faults are aimed at sites
};

/// How runs are judged and told apart.
struct RunnerOptions {
  SettingsOverride settings{};
  Grounding grounding = Grounding::kHappenedBefore;
  /// Begins every name that a run creates in the backend, and stands in nothing of its history. A
  /// runner adds what tells it from others, in this process and elsewhere; those made at one time
  /// on several threads need different ones all the same.
  std::string instance = "run";
  /// None: what suits the scheduler.
  std::optional<CascadeTimes> times{};
  /// For backends on threads.
  ThreadsLimits limits{};
  /// What is set here replaces what `times` and `limits` say.
  RunLimits asked{};
  /// Once this is set, long faults end at once, and no more begin. May be null.
  const std::atomic<bool>* stop = nullptr;
  /// If set, it is asked before each call of a script that the harness makes by itself, with the
  /// call's place. True leaves the call out.
  std::function<bool(std::size_t)> skips_call{};
  /// If set, a script makes no more calls once it returns true.
  std::function<bool()> is_late{};
  /// Scripts without faults share the process of a store in a folder, as drawn runs do. The caller
  /// has to confirm a failure in a new process.
  bool shares_process = false;
  /// If set, it decides in place of the real time whether a drawn script without faults has run for
  /// so long that it has to end.
  std::function<bool(Time)> has_run_for{};
  /// Other runners make runs on backends of the same kind at the same time.
  bool has_other_jobs = false;
};

/// Makes runs on one backend, one after another, from a plan to a verdict.
///
/// Keeps scheduler, recorder and checker with all their memory from run to run. One per job, on one
/// thread. A backend that declares threads is driven by ThreadsScheduler, all others by the
/// deterministic one, under which the same plan gives the same history, whatever ran before.
class Runner {
 public:
  /// `backend` must outlive this object.
  explicit Runner(Backend& backend, RunnerOptions options = {});
  /// The same with a backend of its own, which a thread that is left behind keeps as well.
  explicit Runner(std::unique_ptr<Backend> backend, RunnerOptions options = {});
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  /// Runs `plan`, which must be valid. Never throws what a backend throws: that is misuse. A run on
  /// threads that a suspension of this process has spoilt is made again.
  [[nodiscard]] RunResult run(const Plan& plan);
  /// The same of a plan with a program or a script and without choices, which `guide` makes. Not on
  /// threads.
  [[nodiscard]] RunResult run(const Plan& plan, Guide& guide);

  /// Runs the calls of `recorded` again, a history of a run of `plan`, in their order (see
  /// Replayer). For backends on threads; others come out the same by `run`, as a script does.
  [[nodiscard]] RunResult replay(const Plan& plan, const History& recorded);

  /// The history of the last run.
  [[nodiscard]] const History& history() const;
  /// The same without the cost of filling in History::calls, which it may lack.
  [[nodiscard]] const History& bare_history() const;
  /// The choices it consumed, in order; on threads those of all streams (see ChoiceStreams).
  [[nodiscard]] const std::vector<std::uint32_t>& consumed() const;
  /// `plan`, as the last run ran it, with its choices made explicit: it needs no seed any more, and
  /// running it under the deterministic scheduler gives the same history byte for byte, header and
  /// all. On threads that is `script_plan`.
  [[nodiscard]] Plan explicit_plan(const Plan& plan) const;
  /// `plan` with the calls and faults of the last run as its script. Without one if they are more
  /// than kScriptEntriesMax.
  [[nodiscard]] Plan script_plan(const Plan& plan) const;
  /// The last run's history as a file, with a complete header. `plan` is what was run.
  [[nodiscard]] HistoryFile history_file(const Plan& plan) const;

  /// What took effect on each connection of the last run, line by line, when its faults struck a
  /// real network (Proxied); else empty.
  [[nodiscard]] std::string network_log() const;
  /// When the calls and long faults of the last run happened. Null if it had no long fault.
  [[nodiscard]] const FaultTimeline* fault_timeline() const;

  [[nodiscard]] const BackendDeclaration& declared() const;
  /// Null unless the backend is an adapter program in lock step.
  [[nodiscard]] Simulated* simulation() const;
  /// Whether the backend is on threads, but these are simulated: the plan's seed schedules them.
  /// Such a plan is its own `explicit_plan`.
  [[nodiscard]] bool has_seeded_threads() const;
  /// Those that a replay may let lag (CallDelays). None of a feed, where what is late counts as
  /// missing.
  [[nodiscard]] std::vector<std::string> nodes_that_can_lag() const;
  /// Lets the watchdog see what a run is doing and who waits for what. For as long as the harness
  /// was at work on servers a run may take longer. This object has to outlive the watch.
  [[nodiscard]] Watch watched_by(WatchList& watches) const;
  /// True when a thread of the last run is still in a call of the backend. No run can be made any
  /// more, and the backend may not be destroyed before the process ends: this object lets it leak
  /// with its other parts, when it is its own; else its owner has to.
  [[nodiscard]] bool abandoned() const;

 private:
  class Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace causalcheck
