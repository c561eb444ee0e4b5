#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/exec/folder_damage.h"
#include "adapters/hosts/exec/lock_step/lock_step_backend.h"

namespace causalcheck {

/// A store in a folder whose threads take turns (docs/reference/simulation.md): its hello declares
/// `folder` and `lock_step`. Each run has an empty folder and a new process, since threads outlive
/// a run.
///
/// Only one thread makes file calls at a time, so a cut falls at the same call in every replay.
class TurnsBackend final : public LockStepBackend, public FolderDamage {
 public:
  /// Takes over from the process that said `hello`. Errors: kUnavailable.
  [[nodiscard]] static Result<std::unique_ptr<ExecBackend>> adopt(
      std::unique_ptr<ExecChannel> channel, const ExecHello& hello);

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] std::optional<StoreFailure> failure() const override;
  [[nodiscard]] std::optional<std::string> interference() const override {
    return watched_folder().interruption();
  }
  [[nodiscard]] std::vector<ServerLog> server_logs() const override { return {log_of_run()}; }
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;

  using LockStepBackend::prepare;
  void aim_cut(Runtime& runtime) override;
  [[nodiscard]] Result<void> crash_and_restart(std::string_view /*node*/,
                                               Runtime& runtime) override {
    return make_cut(FaultKind::kCrash, runtime);
  }

  ~TurnsBackend() override;
  TurnsBackend(const TurnsBackend&) = delete;
  TurnsBackend& operator=(const TurnsBackend&) = delete;

 private:
  /// Lets the process of a test run its teardown, unless a fault has damaged its store.
  void finish_test();
  [[nodiscard]] std::string run_id() const override { return kRunId; }
  /// `link` is what `own_channel` points to.
  TurnsBackend(ExecChannel& link, std::unique_ptr<ExecChannel> own_channel, const ExecHello& hello,
               std::unique_ptr<WatchedFolder> folder);
  void opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) override;
  [[nodiscard]] Result<void> admit(std::uint64_t session) override;
  [[nodiscard]] Result<void> greet(const RunInfo& run, std::chrono::nanoseconds wait) override {
    return greet_new_process(run, wait);
  }
  [[nodiscard]] Result<void> close_store(std::chrono::nanoseconds wait) override {
    return shut_down(wait);
  }
  [[nodiscard]] bool has_lost_control() const override;
  [[nodiscard]] Result<void> make_cut(FaultKind kind, Runtime& runtime) override;

  [[nodiscard]] Traits disk_traits() const override { return traits_; }
  void prepare(FaultSet faults, bool /*may_reuse_process*/) override { faults_of_run_ = faults; }
  [[nodiscard]] Result<void> reopen() override;
  [[nodiscard]] Result<void> corrupt(Runtime& runtime) override;
  // Reused processes, upgrades and crash images need plain threads.
  [[nodiscard]] bool give_up_reuse() override { return false; }
  [[nodiscard]] bool runs_old_version() const override { return false; }
  [[nodiscard]] Result<void> upgrade(Runtime&) override { return needs_plain_threads(); }
  void record_images(FaultSet, std::uint64_t, std::size_t) override {}
  [[nodiscard]] std::vector<ImageCase> finish_recording() override { return {}; }
  [[nodiscard]] Result<ImageReading> read_image(std::size_t, std::span<const ApiCall>,
                                                bool) override {
    return needs_plain_threads();
  }
  void force_image(std::size_t) override {}
  [[nodiscard]] static Error needs_plain_threads() {
    return Error(ErrorCode::kRejected, "it needs plain threads");
  }

  const Traits traits_;
  FaultSet faults_of_run_{};
  std::optional<std::map<std::string, std::uint32_t>> last_options_{};  // of a table
};

}  // namespace causalcheck
