#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "checker/datum.h"
#include "harness/store/has_blind_spots.h"
#include "harness/store/runtime.h"
#include "harness/support/refusal.h"

namespace causalcheck {

class DiskFaults;

/// In an artifact: OwnsFolder::power_losses.
inline constexpr const char* kPowerLossesFile = "/power-losses.json";

/// Optional power: a backend that runs a store in a process of its own, on a folder that it made.
/// A crash or a power loss of such a store is called a cut. One cut is made at a time.
class OwnsFolder : public HasBlindSpots {
 public:
  /// Whether the store's file calls are watched from the next reset on, as they are by default.
  /// The faults of a disk need that. Syncs do not reach the real disk either way.
  virtual void watch_file_calls(bool watches) = 0;
  /// Whether unsynced data stay so when the store's process ends. Otherwise they become durable.
  virtual void keep_page_cache(bool keeps) = 0;
  /// Announces a cut, before a call is sent. The store may then be killed at a file operation that
  /// `runtime` chooses. Crashable::crash_and_restart or PowerLosable::lose_power has to follow.
  virtual void aim_cut(Runtime& runtime) = 0;
  /// Choices for cuts that interrupt a call at each of its first file operations and, if they are
  /// power losses, leave a part of what it wrote.
  [[nodiscard]] virtual std::vector<std::vector<std::uint32_t>> interrupting_cuts() const {
    return {};
  }
  /// Where the last cut fell and what it took: "rename to CURRENT undone, 000003.log dropped".
  [[nodiscard]] virtual std::string last_cut() const = 0;
  /// Why this machine cannot simulate a power loss; empty if it can. Constant.
  [[nodiscard]] virtual const std::string& why_no_power_loss() const = 0;
  /// Writes the folder as each cut of the last run left it into the directory `artifact`.
  [[nodiscard]] virtual Attempt<void> save_folders(const std::string& artifact) const = 0;
  /// A list with the file calls before each power loss of the last run, and what it left of them.
  [[nodiscard]] virtual Datum power_losses() const { return {}; }
  /// Null where the store's threads take turns.
  [[nodiscard]] virtual DiskFaults* disk_faults() { return nullptr; }
  /// Whether the last run cut the power of a folder that no call has ever changed.
  [[nodiscard]] virtual bool has_cut_unused_folder() const { return false; }
};

}  // namespace causalcheck
