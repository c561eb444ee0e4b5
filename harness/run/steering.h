#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "harness/backend.h"
#include "harness/faults/fault_powers.h"
#include "harness/faults/wire/client_links.h"
#include "harness/run/schedule/scheduler.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// Slows down the links of a backend as the CallDelays of a replay say, where the backend has the
/// power: Laggable for those between its nodes, Proxied for those of its clients.
class Steering {
 public:
  /// Both must outlive this object.
  Steering(Backend& backend, Scheduler& scheduler);

  /// Before any session of a replay of `plan` is open. `routes_taken`: faults act on the clients'
  /// connections, which are then left to them.
  void begin(const Plan& plan, bool routes_taken);
  /// In a fiber, around a call of `client`.
  void before_call(const std::string& client, const CallDelays& delays);
  void after_call(const std::string& client, const CallDelays& delays);
  /// No node lags any more.
  void catch_up();
  /// The backend is as it was before `begin`. No session is left.
  void end();

  /// What could not be done in this run.
  [[nodiscard]] const std::optional<std::string>& problem() const { return problem_; }

 private:
  void note(const Result<void>& done, const std::string& node);

  Backend& backend_;
  Scheduler& scheduler_;
  const FaultPowers powers_;
  std::unique_ptr<ClientLinks> links_{};  // made for the first run that needs them
  bool routed_ = false;
  std::set<std::string> lagging_{};
  std::optional<std::string> problem_{};
};

}  // namespace causalcheck
