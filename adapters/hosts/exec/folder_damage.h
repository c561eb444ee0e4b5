#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/exec/folder_cuts.h"
#include "harness/faults/disk_faults.h"

namespace causalcheck {

/// Adds I/O errors and corruption to the cuts of a folder, on plain threads and in turns.
class FolderDamage : public FolderCuts, protected DiskFaults {
 public:
  [[nodiscard]] DiskFaults* disk_faults() override { return this; }

 protected:
  FolderDamage(ExecChannel& process, const ExecHello& hello, std::unique_ptr<WatchedFolder> folder,
               const ExecChannel::Launch& launch);

  /// The patterns of the contract's `detects_corruption`.
  [[nodiscard]] const std::vector<std::string>& checked_files() const { return checked_files_; }

  /// Before the first process of a run with these faults.
  void begin_damage(FaultSet faults);
  [[nodiscard]] bool may_exit() const override { return is_suspect(); }
  [[nodiscard]] bool begin_call() override;
  [[nodiscard]] bool end_call(bool has_failed) override;
  void slow_down(std::chrono::milliseconds delay, std::uint32_t calls) override {
    watched_folder().slow_down(delay, calls);
  }
  void aim_error(Runtime& runtime, const std::optional<ErrorAim>& aim) override;
  void trace_stacks(bool traces) override { watched_folder().trace_stacks(traces); }
  [[nodiscard]] std::vector<SeenFileCall> take_file_calls() override {
    return watched_folder().take_seen_calls();
  }
  [[nodiscard]] std::string take_failed_calls() override {
    return std::exchange(earlier_errors_, {}) + watched_folder().take_failed_calls();
  }
  void end_errors() override;
  [[nodiscard]] bool is_suspect() const override { return watched_folder().has_failed_call(); }
  [[nodiscard]] Result<void> reopen() override;
  [[nodiscard]] Result<void> corrupt(Runtime& runtime) override;
  /// The result of a final `read` of a damaged store. None if the store is intact, or if it has
  /// reported the damage, which is then undone.
  [[nodiscard]] std::optional<Entries> read_damaged(const std::function<Entries()>& read);

 private:
  /// What follows an I/O error.
  struct Aftermath {
    std::uint32_t calls_until_healed = 0;
    std::uint32_t failures_until_reopened = 0;
    bool reopens_at_once = false;        // even if the call succeeds
    bool reopens_after_success = false;  // before a compaction saves what a sync has dropped
    bool closes = false;
    std::optional<IoError> in_close{};
    std::optional<IoError> in_next_open{};
    /// If it is not kCall, no error came before the restart, which is there for one of those two.
    FilePhase aimed_at = FilePhase::kCall;
  };

  void begin_phase(std::optional<FilePhase> phase);
  [[nodiscard]] Result<void> stop_for(const Aftermath& aftermath);
  [[nodiscard]] Result<void> undo_damage();

  std::vector<std::string> checked_files_{};
  bool has_io_errors_ = false;  // in this run, like the rest
  std::mutex aftermath_mutex_{};
  Aftermath aftermath_{};                // guarded by `aftermath_mutex_`
  std::optional<FolderImage> intact_{};  // while a file is damaged
  std::string earlier_errors_{};         // of the process before the last reopening
};

}  // namespace causalcheck
