#pragma once

#include <memory>
#include <optional>
#include <string>

#include "harness/faults/fault_injector.h"
#include "harness/run/driver.h"
#include "harness/run/record/checked_backend.h"
#include "harness/run/replayer.h"
#include "harness/run/run.h"
#include "harness/run/run_points.h"
#include "harness/run/run_scheduler.h"
#include "harness/run/schedule/loop/event_loop.h"
#include "harness/run/steering.h"
#include "harness/store/backend_powers.h"
#include "harness/workload/cascade/cascade.h"

namespace causalcheck {

/// Runs clients, which make their calls one by one, and injects faults into those.
class ClientDriver {
 public:
  /// `backend` wraps `user_backend`. All arguments outlive this object.
  ClientDriver(CheckedBackend& backend, Backend& user_backend, RunScheduler& scheduler,
               Recorder& recorder, RunPoints& points, const CascadeTimes& times,
               const RunnerOptions& options);

  /// Forgets the last run. It is called for each, whichever `driver` makes the calls.
  void prepare(Driver driver);
  /// Once the scheduler has begun.
  void begin(const Plan& plan);
  /// `recorded` is the run to make again, or null. Returns why the backend could not be driven.
  [[nodiscard]] std::optional<std::string> run(const Plan& plan, const History* recorded);
  /// Adds what only a cascade counts, and says why its run is incomplete.
  void describe_cascade(const Plan& plan, RunResult& result);

  /// Null if the run had none.
  [[nodiscard]] FaultInjector* faults() const { return had_faults_ ? faults_.get() : nullptr; }
  [[nodiscard]] bool was_on_wire() const { return was_on_wire_; }
  [[nodiscard]] const std::string& drain_problem() const {
    return is_cascade_ ? cascade_.drain_problem() : replayer_.drain_problem();
  }
  [[nodiscard]] const Cascade& cascade() const { return cascade_; }
  [[nodiscard]] const Replayer& replayer() const { return replayer_; }
  [[nodiscard]] const Latencies& latencies() const { return latencies_; }

 private:
  [[nodiscard]] std::optional<std::string> run_clients(const Plan& plan, const History* recorded);

  CheckedBackend& backend_;
  Backend& user_backend_;
  const FaultPowers powers_ = powers_of(user_backend_);
  const SharesOneThread* const sharing_ = dynamic_cast<const SharesOneThread*>(&user_backend_);
  const Coverage coverage_;
  RunScheduler& scheduler_;
  Recorder& recorder_;
  const RunnerOptions& options_;
  Latencies latencies_{};  // on threads
  Cascade cascade_;
  Replayer replayer_;
  std::unique_ptr<FaultInjector> faults_{};  // made when the first plan arms one
  std::optional<Steering> steering_{};       // made for the first replay
  bool is_cascade_ = true;
  bool had_faults_ = false;
  bool was_on_wire_ = false;  // so its faults were
};

}  // namespace causalcheck
