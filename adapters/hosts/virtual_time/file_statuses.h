#pragma once

#include <sys/stat.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "adapters/hosts/virtual_time/clock.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck::virtual_time {

using FileId = std::pair<dev_t, ino_t>;
inline FileId id_of(const struct stat& status) { return {status.st_dev, status.st_ino}; }

/// All zero if the file is not open.
[[nodiscard]] struct stat status_of(const FileDescriptor& file);
[[nodiscard]] std::optional<struct stat> status_at(const std::string& path, bool follows = true);

/// What programs are told of the files that go with the simulation, and of those that they have
/// changed. The kernel gives those real times, and numbers that the whole machine counts. Times
/// here are those of a wall clock, and each `status` is the kernel's.
class FileStatuses {
 public:
  explicit FileStatuses(std::set<dev_t> scratch_devices) : scratch_(std::move(scratch_devices)) {}

  void note_birth(const struct stat& status, Nanos now);
  void note_read(const struct stat& status, Nanos now);
  void note_write(const struct stat& status, Nanos now);
  /// Of its names or attributes.
  void note_change(const struct stat& status, Nanos now);
  /// As utimensat.
  void set_times(const struct stat& status, timespec accessed, timespec modified, Nanos now);
  /// Our descriptor `file` is about to be mapped, shared and for writing.
  void note_mapping(int file, const struct stat& status, Nanos now);

  /// Replaces the times in `status`, and `born` unless that is null. The machine's own files keep
  /// theirs until they are changed, since caches are checked against them.
  void show_times(struct stat& status, timespec* born, Nanos now);
  /// Replaces the device and the inode.
  void hide_numbers(struct stat& status);

 private:
  struct Times {
    timespec accessed{};
    timespec modified{};
    timespec changed{};
    timespec born{};
    FileDescriptor mapped{};      // a path to the file, if it has been mapped
    bool is_write_noted = false;  // since its real time was last cleared
  };

  [[nodiscard]] bool is_of_simulation(const struct stat& status) const;
  /// Those of a file that we have not seen made date from the first look at it.
  [[nodiscard]] Times& times_of(const struct stat& status, Nanos now);
  static void watch_mapping(Times& times);

  const std::set<dev_t> scratch_;
  std::map<FileId, Times> times_{};
  std::map<dev_t, dev_t> devices_{};
  std::map<FileId, ino_t> inodes_{};
};

}  // namespace causalcheck::virtual_time
