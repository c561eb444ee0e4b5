#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/exec/exec_api.h"
#include "adapters/hosts/exec/exec_channel.h"
#include "harness/backend.h"
#include "harness/faults/fails_over.h"
#include "harness/run/record/listed_entries.h"
#include "harness/run/schedule/loop/event_loop.h"
#include "harness/store/backend_powers.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"
#include "harness/store/speaks_exec.h"

namespace causalcheck {

class ExecSession;

/// A backend in another program, in any language, by the protocol of docs/spec/exec-protocol.md.
///
/// The program is kept over runs. When it ends, what was asked of it ended `info`, what is asked of
/// it later `fail`, the run counts as cut off, and the next `reset` starts it again. One that hangs
/// is killed, and then counts as one that ended by itself; after two such runs in a row `reset`
/// throws AdapterMisuse.
///
/// A program that declares `process_per_client` is started once more for each client, or in
/// some runs for each two.
class ExecBackend : public Backend,
                    public ReportsCrashes,
                    public SpeaksExec,
                    public OwnsServers,
                    public ReadsWholeLogs,
                    public Crashable,
                    public Pausable,
                    public SharesOneThread,
                    public Partitionable,
                    public FailsOver,
                    public PrefixesKeys,
                    public ServesStore,
                    public LendsFaultPowers {
 public:
  /// Starts `command` and has it say hello. `spec` names it in messages.
  /// Errors: kUnavailable when it cannot be run, ends, or says no hello in time; kRejected when it
  /// lacks a secret, or the S3 endpoint.
  /// Throws AdapterMisuse when its hello does not fit.
  [[nodiscard]] static Result<std::unique_ptr<ExecBackend>> start(const std::string& spec,
                                                                  const std::string& command,
                                                                  ChildSetup setup = {});

  [[nodiscard]] BackendDeclaration declare() const override { return hello_.declared; }
  [[nodiscard]] bool declares_scope() const override { return hello_.declares_scope; }
  [[nodiscard]] std::map<std::string, std::string> near_misses() const override {
    return hello_.near_misses;
  }
  [[nodiscard]] Gaps gaps() const override { return hello_.gaps; }
  void expect(Expected expected) override;
  [[nodiscard]] std::string key_prefix() const override {
    return hello_.key_separator ? run_id() + *hello_.key_separator : std::string();
  }
  [[nodiscard]] const ServedStore& served_store() const override { return hello_.served_by; }
  [[nodiscard]] bool shares_one_thread() const override { return true; }
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  /// A name may be an address. Its password is masked.
  [[nodiscard]] std::vector<std::string> nodes() const override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;

  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] bool adapter_has_exited() const override;
  [[nodiscard]] bool has_ended_from_outside() const override;
  /// That a node answered `restart` with an error or not at all, or that the program exited then.
  [[nodiscard]] std::optional<StoreFailure> failure() const override;
  /// What the program wrote to standard error in the last run.
  [[nodiscard]] std::vector<ServerLog> server_logs() const override;
  [[nodiscard]] std::vector<ListedEntry> take_listed() override;
  /// Crash, pause and partition only where the program offers them.
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> pause(std::string_view node) override {
    return ask_of_node("pause", node);
  }
  [[nodiscard]] Result<void> resume(std::string_view node) override {
    return ask_of_node("resume", node);
  }
  [[nodiscard]] Result<void> cut(std::string_view node) override {
    return ask_of_node("cut", node);
  }
  [[nodiscard]] Result<void> heal(std::string_view node) override {
    return ask_of_node("heal", node);
  }
  [[nodiscard]] FailoverTraits failover_traits() const override;
  [[nodiscard]] Result<std::string> leader() override;
  [[nodiscard]] Result<std::string> leader_within(Time wait) override;
  [[nodiscard]] Result<void> begin_outage(const Outage& outage) override;
  [[nodiscard]] Result<void> end_outage(const Outage& outage) override;

  [[nodiscard]] ExecApi& api() { return api_; }
  /// From a store that is the user's, when the backend ends.
  void remove_last_keys() noexcept;

  /// Ends the child at once by SIGKILL. The next `reset` starts it again, for the same run as well.
  void kill() {
    killed_ = true;
    channel_->kill();
  }

  ExecBackend(std::unique_ptr<ExecChannel> own_channel, ExecHello hello);
  /// Removes the last run's keys from a store that is the user's.
  ~ExecBackend() override;
  ExecBackend(const ExecBackend&) = delete;
  ExecBackend& operator=(const ExecBackend&) = delete;

 protected:
  /// Asks for `op` of a node: what the powers do.
  [[nodiscard]] Result<void> ask_of_node(std::string_view op, std::string_view node);
  [[nodiscard]] ExecChannel& channel() const { return *channel_; }
  /// The id that the program was given for the current run.
  [[nodiscard]] virtual std::string run_id() const { return run_.id; }
  /// Called for each session once the program has opened it.
  virtual void opened(ExecSession& /*session*/, std::uint64_t /*number*/,
                      const ClientInfo& /*client*/) {}

 private:
  [[nodiscard]] Result<ExecBackend*> process_of(const ClientInfo& client);
  /// Blames the store if a request to open it again failed because the program exited.
  void blame_exit(const Error& error, std::string_view after);
  void fail_to_recover(std::string text);

  const std::unique_ptr<ExecChannel> channel_;
  const ExecHello hello_;
  ExecApi api_{*channel_, hello_.api};
  bool killed_ = false;      // by us, and not started again since
  bool has_served_ = false;  // this child was reset for a run
  int hangs_in_a_row_ = 0;   // runs
  std::atomic<std::uint64_t> sessions_{0};
  mutable std::mutex listing_{};
  std::vector<ListedEntry> listed_{};      // guarded by `listing_`
  std::optional<StoreFailure> failure_{};  // guarded by `listing_`
  RunInfo run_{};
  mutable std::mutex starting_{};
  std::map<std::string, std::unique_ptr<ExecBackend>> of_clients_{};  // guarded by `starting_`
  mutable std::atomic<bool> has_told_report_{false};                  // of a sanitizer
  bool serves_one_client_ = false;
};

}  // namespace causalcheck
