#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/hosts/disk/file_call.h"
#include "adapters/hosts/disk/power_cut.h"
#include "adapters/hosts/disk/site_log.h"
#include "harness/faults/file_sites.h"

namespace causalcheck {

/// Which file calls of a folder fail, and how. Removals never do.
struct IoError {
  using Calls = FileCallClass;
  static constexpr std::uint32_t kUntilHealed = UINT32_MAX;

  Calls first = Calls::kWrites;
  std::uint32_t skipped = 0;   // so many of those still succeed
  bool is_disk_full = true;    // ENOSPC, else EIO
  std::uint32_t failures = 1;  // how many calls fail, the first one included
  /// If not 0, a first read or write is short, and this chooses its length.
  std::uint32_t short_by = 0;
  bool drops_unsynced = false;  // what a failed sync should have written stays unwritten
  /// It is healed after this time, so that a store that waits for room does not hang.
  std::chrono::milliseconds limit{300};
  /// Even on a full disk, `skipped` counts the calls that need no room. Such a call fails with EIO.
  bool is_aimed = false;
  std::string site{};  // if it has one, the first call to fail is there, and `first` says nothing
};

/// An error `in_open` more often hits a read, since many stores read their files only then.
[[nodiscard]] IoError draw_io_error(const Choose& choose, bool in_open = false);
/// Draws all but the call that fails first.
[[nodiscard]] IoError draw_io_error(const Choose& choose, const ErrorAim& aim);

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
  /// None if `call`, which concerns the folder's file `name`, is to run.
  [[nodiscard]] std::optional<Hit> hit_of(const FileCall& call, std::string_view name);
  /// `call` of the file `name` has failed with the error `number`.
  void note_failed(const FileCall& call, std::string_view name, int number, bool has_dropped);
  void note_short(const FileCall& call, std::string_view name, std::uint64_t bytes,
                  std::uint64_t wanted);
  /// What was noted since the last call: "fsync of 3.log failed with EIO".
  [[nodiscard]] std::string take_notes();

  /// Lists the later calls as those of this phase. Each FilePhase::kCall is a new call of a client.
  /// Without a phase they are not listed.
  void begin_phase(std::optional<FilePhase> phase);
  /// Ends the list.
  [[nodiscard]] std::vector<SeenFileCall> take_seen();

  SiteLog sites{};             // of a node's calls that can fail
  bool traces_stacks = false;  // of the listed calls

 private:
  [[nodiscard]] std::optional<Hit> decide(const FileCall& call, FileCallClass calls,
                                          std::string_view site);
  void note(std::string text);

  std::optional<IoError> error_{};
  std::optional<std::chrono::steady_clock::time_point> began_{};
  std::string notes_{};
  std::uint32_t noted_ = 0;
  std::optional<FilePhase> phase_{};
  std::size_t client_calls_ = 0;
  std::array<std::uint32_t, kFileCallClasses> calls_in_phase_{};
  std::vector<SeenFileCall> seen_{};
};

}  // namespace causalcheck
