#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/exec/exec_backend.h"
#include "adapters/hosts/exec/folder_damage.h"
#include "adapters/hosts/exec/image_reader.h"
#include "adapters/hosts/exec/image_recorder.h"
#include "harness/store/takes_turns.h"

namespace causalcheck {

/// An adapter program whose hello declares `folder`: all its data are in the folder that it was
/// given. Each run has an empty folder. The harness kills the process, cuts its power and restarts
/// it by itself, and a process that fails breaks `availability`.
class FolderBackend final : public ExecBackend, public FolderDamage, public TakesTurns {
 public:
  /// Takes over from the process that said `hello`. Errors: kRejected when the declaration does not
  /// go with a folder; kUnavailable.
  [[nodiscard]] static Result<std::unique_ptr<ExecBackend>> adopt(
      std::unique_ptr<ExecChannel> channel, ExecHello hello);

  ~FolderBackend() override {
    watched_folder().observe(nullptr);
    remove_last_keys();
    finish_test();
  }

  [[nodiscard]] bool shares_one_thread() const override { return false; }
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::optional<std::string> went_down() const override { return why_down(); }
  [[nodiscard]] std::optional<StoreFailure> failure() const override { return store_failure(); }
  [[nodiscard]] std::optional<std::string> interference() const override {
    return watched_folder().interruption();
  }
  [[nodiscard]] std::vector<ServerLog> server_logs() const override { return {log_of_run()}; }
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override {
    return with_cuts(ExecBackend::fault_powers(own), own);
  }

  [[nodiscard]] Result<void> crash_and_restart(std::string_view /*node*/,
                                               Runtime& runtime) override {
    return make_cut(FaultKind::kCrash, runtime);
  }
  [[nodiscard]] Maker maker_with_threads(std::string_view mode) const override;

 private:
  /// Throws AdapterMisuse if `run` would kill a store of the user's, or if other jobs would open it
  /// too. Errors: as of StoreGuard::probe_folder.
  [[nodiscard]] Result<void> probe_for_data_elsewhere(const RunInfo& run);
  /// Closes a store of the user's. Lets the process of a test run its teardown, unless a fault has
  /// damaged its store.
  void finish_test();
  [[nodiscard]] std::string run_id() const override { return kRunId; }
  FolderBackend(std::unique_ptr<ExecChannel> own_channel, const ExecHello& own_hello,
                std::unique_ptr<WatchedFolder> folder, bool is_self_contained);
  void opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) override;
  [[nodiscard]] Result<void> greet(const RunInfo& run, std::chrono::nanoseconds wait) override;
  [[nodiscard]] Result<void> close_store(std::chrono::nanoseconds wait) override {
    return channel().shut_down(wait);
  }
  [[nodiscard]] Result<void> make_cut(FaultKind kind, Runtime& runtime) override;
  [[nodiscard]] bool is_before_first_call() const override { return calls_ == 0; }
  [[nodiscard]] bool can_remount() const;
  /// Has the process close its store, and open `image`, whose store lies in the directory `name`.
  [[nodiscard]] Result<void> remount(const FolderImage& image, const std::string& name,
                                     const RunInfo& run);
  [[nodiscard]] bool reuse_process(const RunInfo& run);

  // folder_disk_faults.cc
  [[nodiscard]] Traits disk_traits() const override { return traits_; }
  void prepare(FaultSet faults, bool may_reuse_process) override;
  [[nodiscard]] bool give_up_reuse() override;
  [[nodiscard]] bool begin_call() override;
  [[nodiscard]] bool end_call(bool has_failed) override;
  [[nodiscard]] bool runs_old_version() const override { return runs_old_version_; }
  [[nodiscard]] Result<void> upgrade(Runtime& runtime) override;
  void record_images(FaultSet kinds, std::uint64_t seed, std::size_t after_calls) override {
    next_recording_ = {kinds, seed, after_calls};
  }
  [[nodiscard]] std::vector<ImageCase> finish_recording() override;
  [[nodiscard]] Result<ImageReading> read_image(std::size_t image, std::span<const ApiCall> reads,
                                                bool in_new_process) override;
  void force_image(std::size_t image_case) override {
    next_forced_ = recorder_->left_by(image_case);
  }
  /// None if the store cannot have an ImageReader.
  [[nodiscard]] std::optional<ImageReading> read_beside(const FolderImage& image,
                                                        const ImageQuery& query);
  void begin_disk_faults(const RunInfo& run);

  const bool can_take_turns_;
  const std::string new_version_ = channel().command();
  const std::string old_version_;  // empty if there is none
  const Traits traits_;
  const bool remounts_;
  std::uint32_t mounts_ = UINT32_MAX;  // of this process; at first there is none
  bool may_reuse_process_ = false;
  bool has_reused_process_ = false;  // in this run
  bool has_given_up_reuse_ = false;
  FaultSet faults_{};  // of this run, like the rest
  bool runs_old_version_ = false;
  std::atomic<std::uint64_t> calls_{0};
  std::optional<ImageRecording> next_recording_{};
  std::optional<LeftFolder> next_forced_{};
  std::unique_ptr<ImageRecorder> recorder_{};
  std::unique_ptr<ImageReader> reader_{};
  std::optional<ImageReading> last_of_reader_{};  // if it has read the last image
  std::uint32_t reader_mistakes_ = 0;             // in a row
  bool is_reader_proven_ = false;  // it has read the same values as the first process
  bool is_recording_ = false;
  bool has_whole_recording_ = false;  // of the last run
};

}  // namespace causalcheck
