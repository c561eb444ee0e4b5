#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/exec/exec_backend.h"
#include "adapters/exec/folder_cuts.h"
#include "harness/takes_turns.h"

namespace causalcheck {

/// An adapter program whose hello declares `folder`: all its data are in the folder that it was
/// given. Each run has an empty folder and a new process. The harness kills that process, cuts its
/// power and restarts it by itself, and a process that fails breaks `availability`.
class FolderBackend final : public ExecBackend, public FolderCuts, public TakesTurns {
 public:
  /// Takes over from the process that said `hello`. Errors: kRejected when the declaration does not
  /// go with a folder; kUnavailable.
  [[nodiscard]] static Result<std::unique_ptr<ExecBackend>> adopt(
      std::unique_ptr<ExecChannel> channel, ExecHello hello);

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
  [[nodiscard]] std::string run_id() const override { return kRunId; }
  FolderBackend(std::unique_ptr<ExecChannel> own_channel, const ExecHello& own_hello,
                std::unique_ptr<WatchedFolder> folder);
  void opened(ExecSession& session, std::uint64_t number, const ClientInfo& client) override;
  [[nodiscard]] Result<void> greet(const RunInfo& run, std::chrono::nanoseconds wait) override;
  [[nodiscard]] Result<void> close_store(std::chrono::nanoseconds wait) override {
    return channel().shut_down(wait);
  }
  [[nodiscard]] Result<void> make_cut(FaultKind kind, Runtime& runtime) override;

  const bool can_take_turns_;
};

}  // namespace causalcheck
