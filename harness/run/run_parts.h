#pragma once

#include <atomic>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/faults/disk_faults.h"
#include "harness/faults/fault_injector.h"
#include "harness/run/coverage.h"
#include "harness/run/fresh_name.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/record/hold_events.h"
#include "harness/run/record/listed_entries.h"
#include "harness/run/record/recorder.h"
#include "harness/run/recovery.h"
#include "harness/run/replayer.h"
#include "harness/run/run.h"
#include "harness/run/run_points.h"
#include "harness/run/run_record.h"
#include "harness/run/run_setup.h"
#include "harness/run/schedule/loop/event_loop.h"
#include "harness/run/schedule/suspension_detector.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/overlap_counter.h"
#include "harness/store/owns_folder.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/simulated.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/support/text/hex_hash.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {

/// What a Runner is made of. Kept apart, so that it can outlive the Runner when a thread still uses
/// it.
class Runner::Parts {
 public:
  Parts(Backend& backend, std::unique_ptr<Backend> owned, RunnerOptions options)
      : owned_(std::move(owned)),
        user_backend_(backend),
        backend_(backend),
        holds_(dynamic_cast<HoldReporter*>(&backend)),
        views_(dynamic_cast<ViewReporter*>(&backend)),
        reporter_(powers_of(backend).reports_crashes),
        sharing_(dynamic_cast<const SharesOneThread*>(&backend)),
        whole_logs_(powers_of(backend).whole_logs),
        overlaps_(powers_of(backend).overlaps),
        folder_(powers_of(backend).folder),
        cluster_(dynamic_cast<OwnsCluster*>(&backend)),
        blind_(folder_ != nullptr ? folder_ : dynamic_cast<const HasBlindSpots*>(&backend)),
        simulation_(powers_of(backend).simulation),
        reach_(reach_of(backend)),
        coverage_(coverage_of(backend)),
        options_(std::move(options)),
        declared_(backend_.declare()),
        on_threads_(declared_.execution == Execution::kThreads),
        namespace_(options_.instance + '-' + hex_hash(fresh_name(options_.instance))),
        threads_(on_threads_ ? std::make_unique<ThreadsScheduler>(limits_of(options_, cluster_))
                             : nullptr),
        scheduler_(on_threads_ ? static_cast<Scheduler&>(*threads_) : fibers_),
        checker_(options_.grounding),
        recorder_(on_threads_ ? Recorder::Calls::kManyThreads : Recorder::Calls::kOneThread),
        times_(times_of(options_, on_threads_, reach_.simulated)),
        cascade_(backend_, scheduler_, recorder_, times_),
        replayer_(backend_, scheduler_, recorder_, times_) {
    info_.call_timeout = times_.call_deadline;
    cascade_.ask_before_retries(reporter_);
    cascade_.pace_by(simulation_);
    replayer_.pace_by(simulation_);
    replayer_.arm_by(&points_);
    replayer_.skip_calls([this](std::size_t place) {
      return (options_.is_late && options_.is_late()) ||
             (options_.skips_call && options_.skips_call(place));
    });
    replayer_.ask_before_retries(reporter_);
    if (!on_threads_) return;
    cascade_.measure_into(&latencies_);
    suspensions_.emplace();
  }

  RunResult run(const Plan& plan, const History* recorded, Guide* guide = nullptr);
  [[nodiscard]] LastRun last_run();
  [[nodiscard]] const History& history();
  [[nodiscard]] const History& bare_history() const { return recorder_.history(); }
  [[nodiscard]] const std::vector<std::uint32_t>& consumed() const {
    return on_threads_ ? consumed_ : choices_.consumed();
  }
  [[nodiscard]] std::string network_log() const {
    return last_on_network_ ? faults_->network_log() : std::string();
  }
  [[nodiscard]] const LongFaultDriver* long_fault() const {
    return had_faults_ && !abandoned_ ? faults_->long_fault() : nullptr;
  }
  [[nodiscard]] const BackendDeclaration& declared() const { return declared_; }
  [[nodiscard]] Simulated* simulation() const { return simulation_; }
  [[nodiscard]] std::vector<std::string> nodes_that_can_lag() const {
    const bool can =
        powers_of(user_backend_).lag != nullptr && declared_.promises.reads != Reads::kFeed;
    return can ? user_backend_.nodes() : std::vector<std::string>();
  }
  [[nodiscard]] std::string status() const { return scheduler_.status(); }
  [[nodiscard]] Time excused() const {
    return on_threads_ ? threads_->excused() + allowance_.load() : Time::zero();
  }
  [[nodiscard]] bool abandoned() const { return abandoned_; }
  [[nodiscard]] std::uint64_t progress() const {
    return resets_ + cascade_.progress() + replayer_.progress();
  }

 private:
  RunResult run_in_turn(const Plan& plan, const History* recorded, Guide* guide);
  RunResult run_undisturbed(const Plan& plan, const History* recorded, Guide* guide);
  RunResult run_once(const Plan& plan, const History* recorded, Guide* guide);
  [[nodiscard]] bool may_be_spoilt(const RunResult& result) const;
  [[nodiscard]] Result<void> reset();
  std::optional<RunFailure> drive(const Plan& plan, const History* recorded, Guide* guide);
  [[nodiscard]] Declaration declaration_of(const Plan& plan) const;
  void begin(const Plan& plan);
  void prepare_faults(const Plan& plan, const History* recorded);
  RunResult run_traced_if_needed(const Plan& plan);
  RunResult run_past_bursts(const Plan& plan);
  void begin_journal();
  void drive_network(const Plan& plan);
  void require_recovery(const Plan& plan);
  std::optional<std::string> drive_api(const Plan& plan);
  std::optional<std::string> drive_script(const Plan& plan);
  std::optional<std::string> drive_until_settled(const Plan& plan);
  std::optional<std::string> drive_clients(const Plan& plan, const History* recorded);
  std::optional<std::string> run_clients(const Plan& plan, const History* recorded,
                                         FaultInjector* faults);
  [[nodiscard]] const std::string& drain_problem() const {
    return is_listed_ ? replayer_.drain_problem() : cascade_.drain_problem();
  }
  bool died_at_start();
  bool record_store_failure(const Plan& plan);
  bool record_failed_recovery(const Plan& plan, bool ended_well);
  std::optional<RunFailure> new_misuse();

  const std::unique_ptr<Backend> owned_;  // or null
  Backend& user_backend_;
  CheckedBackend backend_;
  HoldReporter* const holds_;  // the backend, if it has that power
  ViewReporter* const views_;
  const ReportsCrashes* const reporter_;
  const SharesOneThread* const sharing_;
  ReadsWholeLogs* const whole_logs_;
  const OverlapCounter* const overlaps_;
  OwnsFolder* const folder_;
  DiskFaults* const disk_ = folder_ == nullptr ? nullptr : folder_->disk_faults();
  OwnsCluster* const cluster_;
  const HasBlindSpots* const blind_;
  Simulated* const simulation_;
  const PrefixesKeys* const keys_ = powers_of(user_backend_).keys;
  OffersApi* const api_ = powers_of(user_backend_).api;
  const TableOffer offer_{api_ == nullptr ? Datum() : api_->api_offer()};
  const TestReach reach_;
  const Coverage coverage_;
  RunnerOptions options_;
  const BackendDeclaration declared_;
  const bool on_threads_;
  const std::string namespace_;
  std::uint64_t runs_ = 0;
  std::size_t misuse_seen_ = 0;
  std::uint32_t deaths_at_start_ = 0;  // in a row
  DeterministicScheduler fibers_{};
  const std::unique_ptr<ThreadsScheduler> threads_;
  Scheduler& scheduler_;
  Checker checker_;
  Recorder recorder_;
  RunPoints points_{api_, recorder_};
  Choices choices_{0};                     // of fibers_
  std::vector<std::uint32_t> consumed_{};  // on threads
  const CascadeTimes times_;
  const Time recovery_limit_ = recovery_limit_of(options_, times_, cluster_);
  Latencies latencies_{};  // of the run that is being made; on threads
  Cascade cascade_;
  Replayer replayer_;
  std::unique_ptr<FaultInjector> faults_{};  // made when the first plan arms one
  bool last_on_network_ = false;             // so the last run's faults were
  std::optional<Steering> steering_{};       // made for the first replay
  bool keeps_calls_ = false;  // the explicit plan of the last run says what each call drew
  bool is_listed_ = false;    // the last run followed a script or a recording
  bool had_faults_ = false;
  bool has_lost_stretch_ = false;   // so the run is made again, call by call
  bool is_described_ = false;       // its history has all the calls that it will have
  std::optional<Report> judged_{};  // of the run that is being made, if driving it took a check
  std::uint64_t network_runs_ = 0;
  std::string unrepeatable_{};  // which node does not repeat, once that has been seen
  bool has_storm_ = false;      // as in NetworkRun, of the last run
  enum class Bursts : std::uint8_t { kUnknown, kEnd, kGrow } bursts_ = Bursts::kUnknown;
  bool reads_journal_ = true;  // not in the replay of a history that was recorded without one
  std::optional<TemporaryFolder> journal_folder_{};
  RecordedRun recorded_{};
  RunInfo info_{};
  bool abandoned_ = false;

  ConvergenceTimes convergence_{};  // of the scripts of a table
  RetryBudget reset_budget_{};
  Recovery recovery_{};                              // of the last run
  GapReasons excuses_{};                             // what its ending has spared the store
  std::atomic<Time> allowance_{};                    // of the run that is being made
  std::atomic<std::uint64_t> resets_{0};             // that came back
  std::optional<SuspensionDetector> suspensions_{};  // on threads
};

}  // namespace causalcheck
