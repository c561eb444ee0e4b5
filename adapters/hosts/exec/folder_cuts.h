#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/watched_folder.h"
#include "adapters/hosts/exec/exec_channel.h"
#include "adapters/hosts/exec/session_gate.h"
#include "adapters/hosts/exec/store_folder.h"
#include "harness/faults/fault_powers.h"
#include "harness/store/owns_folder.h"
#include "harness/store/reports_crashes.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// Ends the process of `channel`, which has said hello, and watches its folder from then on.
/// Errors: kUnavailable.
[[nodiscard]] Result<std::unique_ptr<WatchedFolder>> watch_folder_of(ExecChannel& channel);

/// The choices by which a cut falls after so many file calls: of the call that it belongs to, or of
/// the store's first open. Without a number, it falls after the call has returned. Adding
/// kAimedFileCallsMax makes it a KillPoint that tears.
[[nodiscard]] std::vector<std::uint32_t> choices_to_aim(std::optional<std::uint32_t> file_calls,
                                                        bool in_first_open);
inline constexpr std::uint32_t kAimedFileCallsMax = 4096;

/// A folder that a fault has left, and what the fault did.
struct LeftFolder {
  std::string text{};
  FolderImage image{};
};

/// Kills the process of a store in a folder, cuts its power and starts it again. This is the part
/// of a backend that is the same on plain threads (FolderBackend) and in turns (TurnsBackend).
class FolderCuts : public PowerLosable, public OwnsFolder {
 public:
  ~FolderCuts() override;

  void watch_file_calls(bool watches) override { folder_->watch_launches(watches); }
  void keep_page_cache(bool keeps) override { folder_->keep_page_cache(keeps); }
  void aim_cut(Runtime& runtime) override;
  [[nodiscard]] std::vector<std::vector<std::uint32_t>> interrupting_cuts() const override;
  [[nodiscard]] Result<void> lose_power(std::string_view /*node*/, Runtime& runtime) final {
    return make_cut(FaultKind::kPowerLoss, runtime);
  }
  [[nodiscard]] std::string last_cut() const override { return last_cut_; }
  [[nodiscard]] std::optional<std::string> blind_spot() const override {
    return folder_->blind_spot();
  }
  [[nodiscard]] bool has_cut_unused_folder() const override {
    return has_lost_power_ && !uses_folder_;
  }
  [[nodiscard]] const std::string& why_no_power_loss() const override { return no_power_loss_; }
  [[nodiscard]] Datum power_losses() const override;
  [[nodiscard]] Attempt<void> save_folders(const std::string& artifact) const override;

 protected:
  static constexpr const char* kRunId = "run";

  /// `launch` runs the function that starts the process.
  FolderCuts(ExecChannel& process, const ExecHello& hello, std::unique_ptr<WatchedFolder> folder,
             const ExecChannel::Launch& launch);

  /// Says hello to a new process, and resets it for `run`.
  [[nodiscard]] virtual Result<void> greet(const RunInfo& run, std::chrono::nanoseconds wait) = 0;
  /// Has the process close its store, and ends it.
  [[nodiscard]] virtual Result<void> close_store(std::chrono::nanoseconds wait) = 0;
  /// Waits for the moment that was aimed at, and calls `cut_and_recover`.
  [[nodiscard]] virtual Result<void> make_cut(FaultKind kind, Runtime& runtime) = 0;
  /// Whether the harness, and not the store, is why the process does not answer.
  [[nodiscard]] virtual bool has_lost_control() const { return false; }
  /// Whether the process may exit or abort, since it has met an I/O error.
  [[nodiscard]] virtual bool may_exit() const { return false; }
  /// Whether the run has made no call yet.
  [[nodiscard]] virtual bool is_before_first_call() const { return false; }

  /// `inherited` with the crash of `own`, and without power loss where it cannot be simulated.
  [[nodiscard]] FaultPowers with_cuts(FaultPowers inherited, const FaultPowers& own) const;
  /// Starts a new process on an empty folder.
  [[nodiscard]] Result<void> begin_run(const RunInfo& run);
  /// Lets the store close, and with that save what it has, unless it is damaged or gone.
  void close_sound_store();
  /// The part of `begin_run` which does not concern the process.
  void forget_cuts(const RunInfo& run);
  /// Whether the cut that was aimed last waits for a file call in the background.
  [[nodiscard]] bool awaits_rename() const { return awaits_rename_; }
  [[nodiscard]] ExecChannel& store_process() const { return process_; }
  [[nodiscard]] WatchedFolder& watched_folder() const { return *folder_; }
  [[nodiscard]] Result<void> cut_and_recover(FaultKind kind, Runtime& runtime);
  [[nodiscard]] Result<void> reopen_cleanly();

  /// Runs `steps` while no other restart and no request of a client does.
  [[nodiscard]] Result<void> restart(const std::function<Result<void>()>& steps);
  // The steps of a restart.
  /// Ends the process, and keeps what it wrote. Errors: it has crashed or hangs.
  [[nodiscard]] Result<void> stop_store(bool cleanly);
  /// Errors: the store did not open.
  [[nodiscard]] Result<void> start_store();
  /// Opens the sessions again, or blames the store if `opened` is an error.
  [[nodiscard]] Result<void> resume_after(std::string_view fault, Result<void> opened);
  /// Errors: the process has ended in a way that no I/O error or damaged file excuses.
  [[nodiscard]] Result<void> blame_crash(bool excuses_abort);
  void take_down();
  void describe_cut(std::string text) { last_cut_ = std::move(text); }
  /// Keeps the folder for the artifact, and adds its name there to the description.
  void keep_folder(std::string_view remark = {});
  /// The next cut leaves this folder.
  void force_folder(LeftFolder left) { forced_ = std::move(left); }
  [[nodiscard]] std::optional<LeftFolder> take_forced() { return std::exchange(forced_, {}); }
  [[nodiscard]] const RunInfo& current_run() const { return current_run_; }
  [[nodiscard]] bool closes() const { return closes_; }

  /// Opens `session` again in each later process, if nothing of it is lost that way. Returns
  /// whether the session may then ask for `reopen_cleanly`.
  bool keep_session(Session& session, std::uint64_t number, const ClientInfo& client, Reads reads);
  [[nodiscard]] SessionGate& session_gate() { return gate_; }

  using Entries = Result<std::vector<Entry>>;
  /// Repeats `read` while it fails after a restart. If it keeps failing, the store has failed.
  [[nodiscard]] Entries read_after_restarts(std::string_view topic, Runtime& runtime, Time lag_max,
                                            const std::function<Entries()>& read);
  [[nodiscard]] std::optional<StoreFailure> store_failure() const;
  /// Why the store is down, unless the harness has killed it.
  [[nodiscard]] std::optional<std::string> why_down() const;
  /// What all processes of this run wrote to standard error.
  [[nodiscard]] ServerLog log_of_run() const;

 private:
  struct KeptFolder {
    std::string name{};
    FolderImage image{};
    Datum account{};  // of a power loss
  };

  [[nodiscard]] bool is_down() const { return has_lost_control() || why_down().has_value(); }
  [[nodiscard]] Result<void> damage_folder(FaultKind kind, Runtime& runtime);
  void aim_at(KillPoint point);
  [[nodiscard]] Result<void> cut_first_open(KillPoint point);
  [[nodiscard]] Result<void> start_process();
  [[nodiscard]] Result<void> greet_process();
  [[nodiscard]] Result<void> restore_sessions();
  [[nodiscard]] Error fail_recovery(std::string_view after, const Error& error);

  ExecChannel& process_;
  const std::unique_ptr<WatchedFolder> folder_;
  const std::string no_power_loss_;
  const bool closes_;
  SessionGate gate_{};
  std::atomic<bool> awaits_rename_{false};

  std::mutex restarting_{};  // one cut or reopening at a time; guards the next group
  RunInfo current_run_{};
  std::uint32_t cuts_ = 0;  // of this run, like the next five
  std::uint32_t restarts_ = 0;
  bool has_lost_power_ = false;
  std::string last_cut_{};
  std::string earlier_logs_{};
  std::deque<KeptFolder> kept_{};
  std::optional<KillPoint> first_open_point_{};
  std::optional<LeftFolder> forced_{};
  /// The folder as the store made it, until any run is seen to change it.
  std::optional<FolderImage> untouched_{};
  std::uint64_t writes_when_opened_ = 0;
  bool uses_folder_ = false;

  mutable std::mutex failing_{};
  std::optional<StoreFailure> store_failure_{};  // guarded by `failing_`
  std::atomic<bool> is_restarting_{false};
};

}  // namespace causalcheck
