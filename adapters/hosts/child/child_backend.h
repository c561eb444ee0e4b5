#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/child/placement.h"
#include "adapters/hosts/exec/exec_backend.h"
#include "adapters/support/servers/loop_disk.h"
#include "adapters/support/servers/server_folder.h"
#include "harness/backend.h"
#include "harness/store/backend_url.h"
#include "harness/store/reports_crashes.h"
#include "harness/support/files/temporary_folder.h"

namespace causalcheck {

/// What has to be there for a child that is given a place of its own.
enum class ChildPlace : std::uint8_t { kFreeName, kFolder };

/// What a child serves.
struct ChildOptions {
  /// The backend as the user named it, with the settings of Placement. It takes
  /// `execution=threads`, too, and its address is where its data are: a folder, or a file. Without
  /// one they are in a place of their own that goes with the backend.
  BackendUrl url{};
  Placement housing{};
  /// What `url` is documented to give under what can befall it here; none: as the child says.
  std::optional<GuaranteeSet> offers{};
  ChildPlace place = ChildPlace::kFreeName;
  /// Goes with the backend: where the address lies, when it is in a folder of its own.
  std::optional<TemporaryFolder> home{};
};

/// One of our own backends in a process of its own (`causalcheck child`), so that it can be killed
/// with all that it holds in memory: a crash is SIGKILL, and a child that opens the same folder.
///
/// While it is down sessions wait. Those that were open then are not any more: they answer
/// kConnectionLost, and their clients open new ones.
class ChildBackend : public Backend,
                     public ReportsCrashes,
                     public Crashable,
                     public PowerLosable,
                     public LendsFaultPowers {
 public:
  /// It offers a loss of power with disk=loop. Errors: kUnavailable when the child cannot be
  /// started, or cannot open its data, or there can be no such disk here.
  [[nodiscard]] static Result<std::unique_ptr<Backend>> start(ChildOptions options);
  ~ChildBackend() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] bool adapter_has_exited() const override;
  [[nodiscard]] bool has_ended_from_outside() const override;
  [[nodiscard]] std::optional<StoreFailure> failure() const override;
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] Result<void> lose_power(std::string_view node, Runtime& runtime) override;
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;

  /// Waits until the child is up, no longer than `wait`. Which one it is: they are counted.
  [[nodiscard]] Result<std::uint64_t> when_up(std::chrono::nanoseconds wait);

 protected:
  explicit ChildBackend(ChildOptions options);
  /// Kills the child, lets `meanwhile` happen, and starts it again with the run that it served.
  [[nodiscard]] Result<void> restart(const std::function<Result<void>()>& meanwhile);
  [[nodiscard]] LoopDisk* disk() { return disk_.get(); }

 private:
  [[nodiscard]] Result<void> find_place();
  [[nodiscard]] Result<void> start_child();

  ChildOptions options_;
  // These go after the child.
  std::optional<ServerFolder> folder_{};
  std::unique_ptr<LoopDisk> disk_{};
  std::unique_ptr<ExecBackend> child_{};
  RunInfo run_{};
  std::mutex crashing_{};  // one at a time
  mutable std::mutex mutex_{};
  std::condition_variable comes_up_{};
  // Guarded by `mutex_`.
  bool up_ = true;
  std::uint64_t count_ = 1;
  std::optional<StoreFailure> failure_{};
};

}  // namespace causalcheck
