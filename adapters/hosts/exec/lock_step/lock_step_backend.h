#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/hosts/exec/exec_backend.h"
#include "adapters/hosts/exec/lock_step/gatekeeper.h"
#include "adapters/hosts/exec/lock_step/stepper.h"
#include "harness/store/overlap_counter.h"
#include "harness/store/simulated.h"

namespace causalcheck {

/// An adapter program that declares `lock_step` (docs/spec/lock-step-protocol.md), as a
/// deterministic backend. Its sessions are those of any adapter program; their requests travel
/// inside steps.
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
  [[nodiscard]] std::optional<StoreFailure> failure() const override;
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;

  void prepare(std::uint64_t seed) override { start_.seed = seed; }
  void attach(DeterministicScheduler& scheduler, FaultInjector* faults) override;
  void detach() override;
  void between_calls() override { gatekeeper_->between_calls(); }
  void aim(const ScriptEntry* entry, bool overlaps_nothing) override {
    gatekeeper_->aim(entry, overlaps_nothing);
  }
  void await_hold() override { gatekeeper_->await_hold(); }
  void end_hold() override { gatekeeper_->end_hold(); }
  [[nodiscard]] SimulatedWork work() const override;
  void wait_between_tries(Time time, bool is_first) override;
  [[nodiscard]] SimulationTraits traits() const override { return declared_.traits; }
  [[nodiscard]] FaultSet storage_faults() const override { return declared_.faults; }
  void trace() override { start_.trace = true; }
  [[nodiscard]] const std::vector<SimulatedStep>& steps() const override {
    return program_.transcript().steps();
  }
  [[nodiscard]] std::vector<std::string> take_warnings() override {
    return program_.take_warnings();
  }

 protected:
  // For a program that is started anew for each run, and killed within a run.

  /// Before the first process of a run.
  void forget_run();
  /// Says hello to a process that has just been started, and resets it. Its clock goes on from that
  /// of the run's last process, whose open requests end with kConnectionLost.
  [[nodiscard]] Result<void> greet_new_process(const RunInfo& run, Time wait);
  /// The calling fiber is going to call `restart_by`. If the program ends before that, the requests
  /// of other fibers wait.
  void expect_kill();
  /// Sleeps while the program has open gates, for at most so many steps.
  void let_others_work(int steps);
  /// Sleeps until no fiber waits for a response.
  void await_open_requests();
  /// Inside `restart_by`: has the program close its store, and kills it. One that does not answer
  /// in time has lost control.
  [[nodiscard]] Result<void> shut_down(Time wait);
  /// Runs `restart`, and no other fiber meanwhile.
  [[nodiscard]] Result<void> restart_by(const std::function<Result<void>()>& restart);
  /// Errors: why a request of `session` is not sent.
  [[nodiscard]] virtual Result<void> admit(std::uint64_t /*session*/) { return {}; }
  /// Why the program has lost control in this run, if it has.
  [[nodiscard]] std::optional<std::string> why_lost() const;

 private:
  /// Who makes a request.
  struct Caller {
    std::string client{};
    Runtime* runtime = nullptr;
  };

  [[nodiscard]] Result<ExecFrame> carry(const ExecCall& call, const std::string& line, Time wait,
                                        ExecBrings brings) override;
  [[nodiscard]] Time await_turn();
  [[nodiscard]] Caller caller_of(std::uint64_t session);
  void carry_in_order(const ExecCall& call, const std::string& line, Time wait, ExecBrings brings,
                      const Caller& caller);
  bool step_in_order(Time limit);
  [[nodiscard]] Error unanswered(const std::string& line, const Caller& caller, Time wait);
  void begin_run_as(const std::string& id);
  [[nodiscard]] Result<void> reset_as(RunInfo run, const std::string& id);
  [[nodiscard]] Result<void> reset_table(const RunInfo& run);
  [[nodiscard]] bool keeps_data();

  ExecChannel& link_;
  const LockStepHello declared_;
  StorageFaults faults_;
  Stepper program_;
  std::optional<Gatekeeper> gatekeeper_{};
  RunStart start_{};
  std::map<std::uint64_t, Caller> sessions_of_run_{};
  Caller next_caller_{};    // of the open or the drain that is about to be sent
  Time runtime_seen_{};     // outside of a run: the callers' time after the last request
  SimulatedWork points_{};  // of the last run
  std::size_t steps_before_try_ = 0;
  std::optional<StoreFailure> deadlock_{};
  OverlapCounter overlaps_{};
  RunInfo last_run_{};
  std::uint64_t resets_ = 0;
  bool needs_new_keys_ = false;
  std::optional<FiberId> killer_{};
  bool is_restarting_ = false;
};

}  // namespace causalcheck
