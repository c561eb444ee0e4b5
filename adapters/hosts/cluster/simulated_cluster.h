#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "adapters/hosts/cluster/merged_log_text.h"
#include "adapters/hosts/cluster/named_inputs.h"
#include "adapters/hosts/cluster/simulation_inputs.h"
#include "adapters/hosts/cluster/simulator_process.h"
#include "harness/run/remote_run.h"

namespace causalcheck {

/// A cluster file in virtual time (docs/reference/virtual-time.md).
///
/// This object only describes the cluster, and has no nodes. Each run gets a simulator, in which a
/// plain ClusterBackend and a Runner start a new cluster and do all that they do in real time.
class SimulatedCluster final : public ClusterBackend, public RunsRemotely {
 public:
  /// Starts the cluster in `file` once. `path` is as the user gave it.
  /// Errors: kUnavailable if it does not start, or cannot be simulated.
  [[nodiscard]] static Result<std::unique_ptr<Backend>> make(const ClusterFile& file,
                                                             const std::string& path);

  [[nodiscard]] RemoteRun run(const Plan& plan, const RunnerOptions& options,
                              const std::function<void()>& note_progress) override;
  [[nodiscard]] std::optional<std::vector<std::string>> changes_since(
      const std::string& folder) const override;

  void give_up_at(std::optional<std::chrono::steady_clock::time_point> time) override {
    deadline_ = time;
  }
  void replay_with(std::vector<std::string> notes) override { saved_notes_ = std::move(notes); }

  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override {
    own.remote = this;
    return ClusterBackend::fault_powers(std::move(own));
  }

  /// Those of the last run, and two more: all of them merged, and the inputs of the simulation.
  [[nodiscard]] std::vector<ServerLog> server_logs() const override;
  [[nodiscard]] bool allows_copies() const override { return true; }
  /// Errors: always, since no call can be made from outside the simulator.
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;

 private:
  SimulatedCluster(const ClusterFile& file, std::string path, NamedInputs named, ClusterFacts facts)
      : ClusterBackend(file, std::move(facts)), path_(std::move(path)), named_(std::move(named)) {}
  [[nodiscard]] SimulationInputs inputs() const;

  const std::string path_;
  const NamedInputs named_;
  virtual_time::SimulatorOutcome outcome_{};  // of the last run
  std::vector<GuestReply::Log> logs_{};
  std::vector<MergedLine> lines_of_history_{};
  std::vector<std::string> saved_notes_{};
  std::optional<std::chrono::steady_clock::time_point> deadline_{};
};

}  // namespace causalcheck
