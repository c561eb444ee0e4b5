#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/hosts/disk/file_call.h"
#include "adapters/hosts/disk/power_cut.h"

namespace causalcheck {

/// Which file calls of a folder fail, and how. Removals never do.
struct IoError {
  enum class Calls : std::uint8_t { kWrites, kSyncs, kNames, kReads };
  static constexpr std::uint32_t kUntilHealed = UINT32_MAX;

  Calls first = Calls::kWrites;  // kNames: an open, a creation or a rename
  std::uint32_t skipped = 0;     // so many of those still succeed
  bool is_disk_full = true;      // ENOSPC, else EIO
  std::uint32_t failures = 1;    // how many calls fail, the first one included
  /// If not 0, a first read or write is short, and this chooses its length.
  std::uint32_t short_by = 0;
  bool drops_unsynced = false;  // what a failed sync should have written stays unwritten
  /// It is healed after this time, so that a store that waits for room does not hang.
  std::chrono::milliseconds limit{300};
};

/// An error `in_open` more often hits a read, since many stores read their files only then.
[[nodiscard]] IoError draw_io_error(const Choose& choose, bool in_open = false);

/// Decides which calls an IoError hits, and remembers them. Not thread-safe.
class IoErrors {
 public:
  struct Hit {
    int number = 0;  // of the error
    std::uint32_t short_by = 0;
    bool drops_unsynced = false;
  };

  void aim(const IoError& error);
  void heal() { error_.reset(); }
  /// None if `call`, which concerns the folder, is to run.
  [[nodiscard]] std::optional<Hit> hit_of(const FileCall& call);
  /// `call` of the file `name` has failed with the error `number`.
  void note_failed(const FileCall& call, std::string_view name, int number, bool has_dropped);
  void note_short(const FileCall& call, std::string_view name, std::uint64_t bytes,
                  std::uint64_t wanted);
  /// What was noted since the last call: "fsync of 3.log failed with EIO".
  [[nodiscard]] std::string take_notes();

 private:
  void note(std::string text);

  std::optional<IoError> error_{};
  std::optional<std::chrono::steady_clock::time_point> began_{};
  std::string notes_{};
  std::uint32_t noted_ = 0;
};

}  // namespace causalcheck
