#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/exec/exec_backend.h"
#include "adapters/exec/lock_step/gatekeeper.h"
#include "adapters/exec/lock_step/stepper.h"
#include "harness/overlap_counter.h"
#include "harness/simulated.h"

namespace causalcheck {

/// An adapter program that declares `lock_step` (docs/lock-step-protocol.md), as a deterministic
/// backend. Its sessions are those of any adapter program; their requests travel inside steps.
///
/// In a run a Gatekeeper orders the steps. Outside of one, as in a reset or under `doctor`, gates
/// open in the order in which they appeared.
class LockStepBackend : public ExecBackend, public Simulated, private ExecChannel::Carrier {
 public:
  /// `link` is what `channel` points to. REQUIRES: hello.lock_step.
  LockStepBackend(ExecChannel& link, std::unique_ptr<ExecChannel> channel, const ExecHello& hello);
  ~LockStepBackend() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] std::optional<StoreFailure> failure() const override { return deadlock_; }
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;

  void prepare(std::uint64_t seed) override { start_.seed = seed; }
  void attach(DeterministicScheduler& scheduler, FaultInjector* faults) override;
  void detach() override;
  void between_calls() override { gatekeeper_->between_calls(); }
  [[nodiscard]] FaultSet storage_faults() const override { return declared_.faults; }
  void trace() override { start_.trace = true; }
  [[nodiscard]] const std::vector<SimulatedStep>& steps() const override {
    return program_.transcript().steps();
  }
  [[nodiscard]] std::vector<std::string> take_warnings() override {
    return program_.take_warnings();
  }

 protected:
  /// `reset` of a program that was killed and has kept no data.
  [[nodiscard]] Result<void> reset_new_process(const RunInfo& run);

 private:
  /// Who makes a request.
  struct Caller {
    std::string client{};
    Runtime* runtime = nullptr;
  };

  [[nodiscard]] Result<ExecFrame> carry(const ExecCall& call, const std::string& line, Time wait,
                                        ExecBrings brings) override;
  [[nodiscard]] Caller caller_of(std::uint64_t session);
  void carry_in_order(const ExecCall& call, const std::string& line, Time wait, ExecBrings brings,
                      const Caller& caller);
  bool step_in_order(Time limit);
  [[nodiscard]] Error unanswered(const std::string& line, const Caller& caller, Time wait);
  [[nodiscard]] Result<void> reset_as(RunInfo run, const std::string& id);
  [[nodiscard]] bool keeps_data();

  ExecChannel& link_;
  const LockStepHello declared_;
  StorageFaults faults_;
  Stepper program_;
  std::optional<Gatekeeper> gatekeeper_{};
  RunStart start_{};
  std::map<std::uint64_t, Caller> sessions_of_run_{};
  Caller next_caller_{};  // of the open or the drain that is about to be sent
  Time runtime_seen_{};   // outside of a run: the callers' time after the last request
  std::optional<StoreFailure> deadlock_{};
  OverlapCounter overlaps_{};
  RunInfo last_run_{};
  std::uint64_t resets_ = 0;
  bool needs_new_keys_ = false;
};

}  // namespace causalcheck
