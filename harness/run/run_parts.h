#pragma once

#include <atomic>
#include <utility>

#include "checker/model/table_offer.h"
#include "harness/faults/disk_faults.h"
#include "harness/run/backend_resets.h"
#include "harness/run/client_driver.h"
#include "harness/run/driver.h"
#include "harness/run/ending.h"
#include "harness/run/network/network_runner.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/record/hold_events.h"
#include "harness/run/record/listed_entries.h"
#include "harness/run/record/recorder.h"
#include "harness/run/recovery.h"
#include "harness/run/remote_run.h"
#include "harness/run/run.h"
#include "harness/run/run_points.h"
#include "harness/run/run_record.h"
#include "harness/run/run_scheduler.h"
#include "harness/run/run_setup.h"
#include "harness/run/schedule/suspension_detector.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/overlap_counter.h"
#include "harness/store/owns_folder.h"
#include "harness/store/parsed_offers.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/simulated.h"
#include "harness/workload/table/gap_table.h"

namespace causalcheck {

/// What a Runner is made of. Kept apart, so that it can outlive the Runner when a thread still uses
/// it.
class Runner::Parts {
 public:
  Parts(Backend& backend, std::unique_ptr<Backend> owned, RunnerOptions options)
      : owned_(std::move(owned)), user_backend_(backend), options_(std::move(options)) {
    info_.call_timeout = times_.call_deadline;
    info_.has_other_jobs = options_.has_other_jobs;
    if (on_threads_) suspensions_.emplace();
  }

  RunResult run(const Plan& plan, const History* recorded, Guide* guide = nullptr);
  [[nodiscard]] LastRun last_run();
  [[nodiscard]] const History& history();
  [[nodiscard]] const History& bare_history() const {
    return powers_.remote != nullptr ? remote_run_.history : recorder_.history();
  }
  [[nodiscard]] const std::vector<std::uint32_t>& consumed() const {
    return powers_.remote != nullptr ? remote_run_.consumed : scheduler_.consumed();
  }
  [[nodiscard]] std::string network_log() const {
    if (powers_.remote != nullptr) return remote_run_.network_log;
    return clients_.was_on_wire() ? clients_.faults()->network_log() : std::string();
  }
  [[nodiscard]] const LongFaultDriver* long_fault() const {
    return clients_.faults() != nullptr && !abandoned_ ? clients_.faults()->long_fault() : nullptr;
  }
  [[nodiscard]] const FaultTimeline* fault_timeline() const;
  [[nodiscard]] const TestReach& reach() const { return reach_; }
  [[nodiscard]] const BackendDeclaration& declared() const { return declared_; }
  [[nodiscard]] Simulated* simulation() const { return simulation_; }
  [[nodiscard]] std::vector<std::string> nodes_that_can_lag() const {
    const bool can =
        powers_of(user_backend_).lag != nullptr && declared_.promises.reads != Reads::kFeed;
    return can ? user_backend_.nodes() : std::vector<std::string>();
  }
  [[nodiscard]] std::string status() const { return scheduler_.current().status(); }
  [[nodiscard]] Time excused() const {
    return on_threads_ ? scheduler_.threads()->excused() + allowance_.load() : Time::zero();
  }
  [[nodiscard]] bool abandoned() const { return abandoned_; }
  [[nodiscard]] std::uint64_t progress() const {
    return progress_ + clients_.cascade().progress() + clients_.replayer().progress();
  }

 private:
  RunResult run_in_turn(const Plan& plan, const History* recorded, Guide* guide);
  RunResult run_undisturbed(const Plan& plan, const History* recorded, Guide* guide);
  RunResult run_once(const Plan& plan, const History* recorded, Guide* guide);
  [[nodiscard]] bool may_be_spoilt(const RunResult& result) const;
  std::optional<RunFailure> drive(const Plan& plan, const History* recorded, Guide* guide);
  [[nodiscard]] DriverFacts driver_facts(const History* recorded) const {
    return {offer_, simulation_ != nullptr, recorded != nullptr, has_lost_stretch_};
  }
  [[nodiscard]] DiskFaults* disk() const {
    return folder_ == nullptr ? nullptr : folder_->disk_faults();
  }
  [[nodiscard]] Time recovery_limit() const {
    return recovery_limit_of(options_, times_, cluster_);
  }
  [[nodiscard]] EndingClock ending_clock(const FaultInjector& faults) const;
  [[nodiscard]] Declaration declaration_of(const Plan& plan) const;
  void prepare_faults(const Plan& plan, const History* recorded);
  void require_recovery();
  std::optional<std::string> drive_api(const Plan& plan);
  std::optional<std::string> drive_script(const Plan& plan);
  std::optional<std::string> drive_until_settled(const Plan& plan);
  bool record_store_failure(const Plan& plan);
  bool record_failed_recovery(const Plan& plan, bool ended_well);
  std::optional<RunFailure> new_misuse();

  // The backend, and its capabilities. Each is null if it lacks that one.
  const std::unique_ptr<Backend> owned_;  // or null
  Backend& user_backend_;
  CheckedBackend backend_{user_backend_};
  const FaultPowers powers_ = powers_of(user_backend_);
  HoldReporter* const holds_ = dynamic_cast<HoldReporter*>(&user_backend_);
  ViewReporter* const views_ = dynamic_cast<ViewReporter*>(&user_backend_);
  const ReportsCrashes* const reporter_ = powers_.reports_crashes;
  OwnsFolder* const folder_ = powers_.folder;
  OwnsCluster* const cluster_ = dynamic_cast<OwnsCluster*>(&user_backend_);
  const HasBlindSpots* const blind_ =
      folder_ != nullptr ? folder_ : dynamic_cast<const HasBlindSpots*>(&user_backend_);
  Simulated* const simulation_ = powers_.simulation;
  OffersApi* const api_ = powers_.api;
  const TableOffer offer_ = offer_of(api_);
  const TestReach reach_ = reach_of(user_backend_);
  const BackendDeclaration declared_ = backend_.declare();
  const bool on_threads_ = declared_.execution == Execution::kThreads;

  const RunnerOptions options_;
  const CascadeTimes times_ = times_of(options_, on_threads_, reach_.simulated);
  std::atomic<std::uint64_t> progress_{0};  // other than that of the clients
  RunInfo info_{};
  RunScheduler scheduler_{on_threads_ ? std::optional(limits_of(options_, cluster_))
                                      : std::nullopt};
  Checker checker_{options_.grounding};
  Recorder recorder_{on_threads_ ? Recorder::Calls::kManyThreads : Recorder::Calls::kOneThread};
  RunPoints points_{api_, recorder_};
  BackendResets resets_{backend_, options_.instance, reporter_, progress_};
  ClientDriver clients_{backend_, user_backend_, scheduler_, recorder_, points_, times_, options_};
  NetworkRunner network_{offer_, info_, recorder_};
  ConvergenceTimes convergence_{};                   // of the scripts of a table
  std::optional<SuspensionDetector> suspensions_{};  // on threads
  std::size_t misuse_seen_ = 0;
  bool abandoned_ = false;

  // Of the last run.
  Driver driver_ = Driver::kCascade;
  bool keeps_calls_ = false;       // its explicit plan says what each call drew
  bool has_lost_stretch_ = false;  // so it is made again, call by call
  Plan renewing_plan_{};           // that of the last run which was made again with new connections
  Plan spared_plan_{};             // likewise, without the faults that its store does not survive
  bool is_described_ = false;      // its history has all the calls that it will have
  RecordedRun recorded_{};
  RemoteRun remote_run_{};
  Recovery recovery_{};
  GapReasons excuses_{};  // what its ending has spared the store
  std::atomic<Time> allowance_{};
};

}  // namespace causalcheck
