#pragma once

#include <sys/stat.h>

#include <map>
#include <set>
#include <utility>

#include "adapters/hosts/virtual_time/clock.h"

namespace causalcheck::virtual_time {

using FileId = std::pair<dev_t, ino_t>;
inline FileId id_of(const struct stat& status) { return {status.st_dev, status.st_ino}; }

/// What programs are told of the files that go with the simulation. The kernel gives those real
/// times, and numbers that the whole machine counts. Times here are those of a wall clock.
class FileStatuses {
 public:
  explicit FileStatuses(std::set<dev_t> scratch_devices) : scratch_(std::move(scratch_devices)) {}

  void note_write(const struct stat& status, Nanos now) { write_times_[id_of(status)] = now; }

  /// A file that was never written dates from the first look at it. The machine's own files keep
  /// their times, since caches are checked against them.
  void hide_machine(struct stat& status, Nanos now) {
    constexpr dev_t kFirstDevice = 0xFFF0'0000;  // no real one has so high a minor number
    const FileId id = id_of(status);
    const bool is_scratch = scratch_.contains(status.st_dev);
    const bool has_content =
        S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || S_ISLNK(status.st_mode);
    if (is_scratch || !has_content || status.st_nlink == 0) {
      status.st_mtim = status.st_ctim =
          to_timespec(write_times_.try_emplace(id, now).first->second);
      status.st_dev = devices_.try_emplace(id.first, kFirstDevice + devices_.size()).first->second;
      // A new file system counts its own, and its listings show them too.
      if (!is_scratch) status.st_ino = inodes_.try_emplace(id, inodes_.size() + 1).first->second;
    }
    status.st_atim = status.st_mtim;
  }

 private:
  const std::set<dev_t> scratch_;
  std::map<FileId, Nanos> write_times_{};
  std::map<dev_t, dev_t> devices_{};
  std::map<FileId, ino_t> inodes_{};
};

}  // namespace causalcheck::virtual_time
