#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/disk/watched_folder.h"
#include "adapters/exec/exec_backend.h"
#include "adapters/exec/session_gate.h"
#include "harness/owns_folder.h"
#include "harness/plan/fault_kind.h"
#include "harness/takes_turns.h"

namespace causalcheck {

/// The setup of a program that gets a folder of its own in $CAUSALCHECK_FOLDER. Where no temporary
/// folder can be made, the program gets none.
[[nodiscard]] ChildSetup setup_with_folder();
/// Leaves the folder of such a setup as it was made. REQUIRES: it has one.
[[nodiscard]] Result<void> empty_folder_of(const ChildSetup& setup);

/// The failure of a store whose process ended so. None if the store is not to blame.
[[nodiscard]] std::optional<StoreFailure> failure_at(const ChildEnd& end);

/// An adapter program whose hello declares `folder`: all its data are in the folder that it was
/// given. Each run has an empty folder and a new process. The harness kills that process, cuts its
/// power and restarts it by itself, and a process that fails breaks `availability`.
class FolderBackend final : public ExecBackend,
                            public PowerLosable,
                            public OwnsFolder,
                            public TakesTurns {
 public:
  /// Takes over from the process that said `hello`. Errors: kRejected when the declaration does not
  /// go with a folder; kUnavailable.
  [[nodiscard]] static Result<std::unique_ptr<ExecBackend>> adopt(
      std::unique_ptr<ExecChannel> channel, ExecHello hello);
  ~FolderBackend() override;

  [[nodiscard]] bool shares_one_thread() const override { return false; }
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] std::optional<StoreFailure> failure() const override;
  [[nodiscard]] std::vector<ServerLog> server_logs() const override;
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;

  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> lose_power(std::string_view node, Runtime& runtime) override;
  void aim_cut(Runtime& runtime) override;
  [[nodiscard]] std::string last_cut() const override { return last_cut_; }
  [[nodiscard]] std::optional<std::string> blind_spot() const override;
  [[nodiscard]] const std::string& why_no_power_loss() const override { return no_power_loss_; }
  [[nodiscard]] Attempt<void> save_folders(const std::string& artifact) const override;
  [[nodiscard]] Maker maker_with_threads(std::string_view mode) const override;

 private:
  struct KeptFolder {
    std::string name{};
    FolderImage image{};
  };

  FolderBackend(std::unique_ptr<ExecChannel> own_channel, const ExecHello& own_hello,
                std::unique_ptr<WatchedFolder> folder);
  void opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) override;

  [[nodiscard]] Result<void> cut_and_recover(FaultKind kind, Runtime& runtime);
  [[nodiscard]] Result<void> damage_folder(FaultKind kind, Runtime& runtime);
  [[nodiscard]] Result<void> reopen_cleanly();
  void aim_at(KillPoint point);
  void take_down();
  [[nodiscard]] Result<void> start_process();
  [[nodiscard]] Result<void> greet();
  [[nodiscard]] Result<void> restore_sessions();
  [[nodiscard]] Error fail_recovery(std::string_view after, const Error& error);
  void keep_folder(std::string name);

  const bool closes_;
  const bool can_take_turns_;
  const std::unique_ptr<WatchedFolder> folder_;
  const std::string no_power_loss_;
  SessionGate gate_{};

  std::mutex restarting_{};  // one cut or reopening at a time; guards the next group
  RunInfo current_run_{};
  bool awaits_rename_ = false;
  std::uint32_t cuts_ = 0;  // of this run, like the next five
  std::uint32_t restarts_ = 0;
  bool has_lost_power_ = false;
  std::string last_cut_{};
  std::string earlier_logs_{};
  std::deque<KeptFolder> kept_{};
  /// The folder as the store made it, until any run is seen to change it.
  std::optional<FolderImage> untouched_{};
  bool uses_folder_ = false;

  mutable std::mutex failing_{};
  std::optional<StoreFailure> store_failure_{};  // guarded by `failing_`
  std::atomic<bool> is_restarting_{false};
};

}  // namespace causalcheck
