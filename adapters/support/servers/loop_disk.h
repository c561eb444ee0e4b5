#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "adapters/support/servers/supervisor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A file system of its own that can lose its power: XFS or ext4 on a loop device, over a sparse
/// file in memory that has no name.
///
/// A loss of power is a shutdown without a flush of its log: what was synced is there when it
/// is mounted again, and nothing else need be. It is unmounted and detached when this object, or
/// this process, ends in whatever way.
///
/// Whoever keeps data on it ends with the power. For a server with a folder there: kill it,
/// `lose_power`, start it again. One call at a time.
class LoopDisk {
 public:
  enum class Format : std::uint8_t { kXfs, kExt4 };

  /// Why there can be none here, in one line; nullopt when there can.
  [[nodiscard]] static std::optional<std::string> lacks(Format format = Format::kXfs);

  /// Makes an empty one. Errors: kUnavailable.
  [[nodiscard]] static Result<std::unique_ptr<LoopDisk>> make(Format format = Format::kXfs);
  ~LoopDisk();
  LoopDisk(const LoopDisk&) = delete;
  LoopDisk& operator=(const LoopDisk&) = delete;

  /// Where it is mounted, absolute. Root's, and open to all to enter.
  [[nodiscard]] const std::filesystem::path& folder() const { return mount_; }

  /// Syncs all that is on it, so that it is there after a loss of power: what a server began with.
  /// Errors: kUnavailable.
  [[nodiscard]] Result<void> sync();
  /// `cut_power` and `restore_power`, for when all that had something open there has been killed.
  [[nodiscard]] Result<void> lose_power();
  /// From here on nothing reaches the disk: who writes or syncs there is told of an error.
  /// Errors: kUnavailable.
  [[nodiscard]] Result<void> cut_power();
  /// Mounts what is left. Errors: kUnavailable, when something still uses it or it cannot be
  /// mounted.
  [[nodiscard]] Result<void> restore_power();

 private:
  LoopDisk(Format format, std::filesystem::path place, std::unique_ptr<Supervisor> supervisor);
  [[nodiscard]] Result<void> attach();
  [[nodiscard]] Result<void> mount();
  [[nodiscard]] Result<void> unmount();

  const Format format_;
  const std::filesystem::path place_;  // goes with the supervisor
  const std::filesystem::path mount_;
  const std::unique_ptr<Supervisor> supervisor_;
  std::string device_{};
  int loop_ = -1;  // keeps the device attached while nothing is mounted
  bool mounted_ = false;
};

}  // namespace causalcheck
