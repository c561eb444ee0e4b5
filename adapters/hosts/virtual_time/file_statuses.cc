#include "adapters/hosts/virtual_time/file_statuses.h"

#include <fcntl.h>

#include <array>
#include <string>
#include <tuple>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/tracee.h"

namespace causalcheck::virtual_time {

struct stat status_of(const FileDescriptor& file) {
  struct stat status {};
  if (::fstat(file.get(), &status) != 0) status = {};
  return status;
}

std::optional<struct stat> status_at(const std::string& path, bool follows) {
  struct stat status {};
  if (::fstatat(AT_FDCWD, path.c_str(), &status, follows ? 0 : AT_SYMLINK_NOFOLLOW) != 0)
    return std::nullopt;
  return status;
}

bool FileStatuses::is_of_simulation(const struct stat& status) const {
  const bool has_content =
      S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || S_ISLNK(status.st_mode);
  return scratch_.contains(status.st_dev) || !has_content || status.st_nlink == 0;
}

FileStatuses::Times& FileStatuses::times_of(const struct stat& status, Nanos now) {
  const auto [entry, is_new] = times_.try_emplace(id_of(status));
  const timespec time = is_of_simulation(status) ? to_timespec(now) : status.st_mtim;
  if (is_new) entry->second = {time, time, time, time};
  return entry->second;
}

// The inode may have been that of another file.
void FileStatuses::note_birth(const struct stat& status, Nanos now) {
  const timespec time = to_timespec(now);
  times_[id_of(status)] = {time, time, time, time};
}

// As under relatime, the default of Linux.
void FileStatuses::note_read(const struct stat& status, Nanos now) {
  const auto known = times_.find(id_of(status));
  if (known == times_.end()) return;
  Times& times = known->second;
  if (std::tie(times.accessed.tv_sec, times.accessed.tv_nsec) <=
      std::tie(times.changed.tv_sec, times.changed.tv_nsec))
    times.accessed = to_timespec(now);
}

void FileStatuses::note_write(const struct stat& status, Nanos now) {
  set_times(status, {0, UTIME_OMIT}, {0, UTIME_NOW}, now);
}

void FileStatuses::note_change(const struct stat& status, Nanos now) {
  times_of(status, now).changed = to_timespec(now);
}

void FileStatuses::set_times(const struct stat& status, timespec accessed, timespec modified,
                             Nanos now) {
  Times& times = times_of(status, now);
  for (const auto& [time, given] :
       {std::pair(&times.accessed, accessed), std::pair(&times.modified, modified)}) {
    if (given.tv_nsec == UTIME_OMIT) continue;
    times.changed = to_timespec(now);
    *time = given.tv_nsec == UTIME_NOW ? times.changed : given;
  }
  if (modified.tv_nsec != UTIME_OMIT) times.is_write_noted = true;
}

// A write through a mapping makes no call, but the kernel sets the real time. So we clear that.
void FileStatuses::watch_mapping(Times& times) {
  const std::array<timespec, 2> cleared{};
  checked(::utimensat(AT_FDCWD, own_path_of(times.mapped.get()).c_str(), cleared.data(), 0),
          "set the time of a mapped file");
  times.is_write_noted = false;
}

// A file of the machine keeps its real time, and counts as written when it is mapped.
void FileStatuses::note_mapping(int file, const struct stat& status, Nanos now) {
  if (!scratch_.contains(status.st_dev) || status.st_nlink == 0) return note_write(status, now);
  Times& times = times_of(status, now);
  if (times.mapped.is_open()) return;
  for (auto& [id, other] : times_) {  // or else we would keep removed files in memory
    if (other.mapped.is_open() && status_of(other.mapped).st_nlink == 0) other.mapped = {};
  }
  times.mapped = FileDescriptor(
      checked(::open(own_path_of(file).c_str(), O_PATH | O_CLOEXEC), "open a mapped file"));
  watch_mapping(times);
}

void FileStatuses::show_times(struct stat& status, timespec* born, Nanos now) {
  status.st_atim = status.st_mtim;
  if (!is_of_simulation(status) && !times_.contains(id_of(status))) return;
  Times& times = times_of(status, now);
  if (times.mapped.is_open() && status.st_mtim.tv_sec != 0) {
    if (!times.is_write_noted) note_write(status, now);
    watch_mapping(times);
  }
  status.st_atim = times.accessed;
  status.st_mtim = times.modified;
  status.st_ctim = times.changed;
  if (born != nullptr) *born = times.born;
}

void FileStatuses::hide_numbers(struct stat& status) {
  constexpr dev_t kFirstDevice = 0xFFF0'0000;  // no real one has so high a minor number
  if (!is_of_simulation(status)) return;
  const FileId id = id_of(status);
  status.st_dev = devices_.try_emplace(id.first, kFirstDevice + devices_.size()).first->second;
  // A new file system counts its own, and its listings show them too.
  if (!scratch_.contains(id.first))
    status.st_ino = inodes_.try_emplace(id, inodes_.size() + 1).first->second;
}

}  // namespace causalcheck::virtual_time
