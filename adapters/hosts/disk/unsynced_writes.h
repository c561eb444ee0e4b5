#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "adapters/hosts/disk/file_image.h"
#include "adapters/hosts/disk/file_write.h"

namespace causalcheck {

/// The blocks of one file that write calls have changed since its last sync, and those that a
/// failed sync has left unwritten.
///
/// After a failed sync Linux marks the pages as clean. They can be read while they are cached, no
/// later sync writes them, and only another write to a page brings it to the disk.
class UnsyncedWrites {
 public:
  /// `thread` is about to make `write`.
  void expect(pid_t thread, const FileWrite& write);
  /// The file may change in any place, as by a truncation.
  void expect_anything() { is_unknown_ = true; }

  /// Brings `synced` up to date with the open `file`. Of a large file that is not `is_mapped` it
  /// reads only what has changed. False if it cannot be read.
  [[nodiscard]] bool sync(int file, bool is_mapped, FileImage& synced);
  /// A sync has failed when the disk held `synced`. False if there was nothing to drop.
  bool drop(const FileImage& synced);
  /// The dropped blocks of this range may be written again, by something else than a write call.
  void forget_dropped(std::uint64_t offset, std::uint64_t length);
  /// The file has been cut to `size`.
  void truncate(std::uint64_t size);
  /// Where each write since the last sync began, if that was beyond the start of all earlier ones.
  [[nodiscard]] const std::vector<std::uint64_t>& starts() const { return starts_; }
  [[nodiscard]] bool has_dropped() const { return !dropped_.empty(); }
  /// Gives the dropped blocks of `content` what the disk holds. False if that changes nothing.
  bool undo_dropped(FileImage& content) const;

 private:
  struct Blocks {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
  };

  std::set<std::uint64_t> written_{};
  std::vector<std::uint64_t> starts_{};
  std::map<pid_t, Blocks> last_writes_{};  // each of these may still be running
  /// Of the writes at the file's position: each thread's longest, and the blocks of all since the
  /// last one before the last sync.
  std::map<pid_t, std::uint64_t> longest_{};
  Blocks moved_{UINT64_MAX, 0};
  Blocks last_moved_ = moved_;
  bool is_unknown_ = true;
  std::map<std::uint64_t, FileImage> dropped_{};  // by block: the file as the disk had it
};

}  // namespace causalcheck
