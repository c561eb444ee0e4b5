#include "adapters/hosts/threads/file_times.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <map>
#include <string_view>
#include <utility>

#include "adapters/hosts/threads/turns.h"

namespace causalcheck::turns {
namespace {

using Nanoseconds = std::chrono::nanoseconds;

// A write sets the modification and the change time. A later rename or chmod sets only the latter.
constexpr std::time_t kRenameDelayMaxSeconds = 3600;

struct FileClock {
  std::string folder{};
  dev_t device = 0;
  Nanoseconds real_start{};
  Instant virtual_start = 0;
  Instant last_stamp = -1;
  std::map<Nanoseconds, Instant> first_seen{};  // the real times of files that were not stamped
};

FileClock* file_clock = nullptr;  // never destroyed: threads outlive `main`

Nanoseconds since_1970(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + Nanoseconds(time.tv_nsec);
}

timespec real_time(clockid_t clock) {
  const Uncontrolled uncontrolled;
  timespec time{};
  ::clock_gettime(clock, &time);
  return time;
}

/// Whether the kernel set `time`. The change time cannot be set, so it shows the real date.
bool is_real(const timespec& time, const struct stat& status) {
  return time.tv_sec >= status.st_ctim.tv_sec - kRenameDelayMaxSeconds &&
         time.tv_sec <= real_time(CLOCK_REALTIME).tv_sec;
}

// A file with a second name may be the user's.
bool has_times_to_stamp(const struct stat& status) {
  return status.st_dev == file_clock->device && (S_ISDIR(status.st_mode) || status.st_nlink == 1) &&
         (is_real(status.st_atim, status) || is_real(status.st_mtim, status));
}

// Errors are left to `convert_times`, which handles any file that still has real times.
void stamp_tree(int parent, const char* name, const timespec& stamp) {
  struct stat status {};
  if (::fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) != 0) return;
  if (has_times_to_stamp(status)) {
    constexpr timespec kKeep{0, UTIME_OMIT};
    const std::array<timespec, 2> times{is_real(status.st_atim, status) ? stamp : kKeep,
                                        is_real(status.st_mtim, status) ? stamp : kKeep};
    ::utimensat(parent, name, times.data(), AT_SYMLINK_NOFOLLOW);
  }
  if (!S_ISDIR(status.st_mode) || status.st_dev != file_clock->device) return;
  const int directory = ::openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NOATIME | O_CLOEXEC);
  if (directory < 0) return;
  // readdir would allocate, and so move the store's objects to other addresses.
  alignas(dirent64) std::array<char, 1024> entries{};
  for (long size = 0;
       (size = ::syscall(SYS_getdents64, directory, entries.data(), entries.size())) > 0;) {
    for (const char* at = entries.data(); at < entries.data() + size;) {
      const char* const child = at + offsetof(dirent64, d_name);
      if (std::string_view(child) != "." && std::string_view(child) != "..") {
        stamp_tree(directory, child, stamp);
      }
      at += reinterpret_cast<const dirent64*>(at)->d_reclen;
    }
  }
  ::close(directory);
}

/// A file from before this process keeps its age. A later change counts from when it is first seen.
timespec converted(const timespec& time) {
  const Nanoseconds real = since_1970(time);
  if (real < file_clock->real_start) {
    return calendar_time(file_clock->virtual_start - (file_clock->real_start - real).count());
  }
  return calendar_time(file_clock->first_seen.try_emplace(real, now()).first->second);
}

}  // namespace

void begin_file_times(std::string folder) {
  struct stat status {};
  ::stat(folder.c_str(), &status);
  // The kernel dates files by the coarse clock.
  file_clock = new FileClock{.folder = std::move(folder),
                             .device = status.st_dev,
                             .real_start = since_1970(real_time(CLOCK_REALTIME_COARSE)),
                             .virtual_start = now()};
  stamp_files();
}

void stamp_files() {
  if (file_clock == nullptr) return;
  const Uncontrolled uncontrolled;
  // Stamps differ, so that a store notices every change to a file that it has looked at.
  file_clock->last_stamp = std::max(now(), file_clock->last_stamp + 1);
  stamp_tree(AT_FDCWD, file_clock->folder.c_str(), calendar_time(file_clock->last_stamp));
}

bool awaits_stamp(const struct stat& status) {
  return since_1970(status.st_ctim) >= file_clock->real_start && has_times_to_stamp(status);
}

void convert_times(struct stat& status) {
  for (timespec* const time : {&status.st_atim, &status.st_mtim}) {
    if (is_real(*time, status)) *time = converted(*time);
  }
  const auto is_earlier = [](const timespec& one, const timespec& other) {
    return std::pair(one.tv_sec, one.tv_nsec) < std::pair(other.tv_sec, other.tv_nsec);
  };
  status.st_ctim = std::clamp(status.st_mtim, calendar_time(0),
                              calendar_time(std::max(now(), file_clock->last_stamp)), is_earlier);
}

}  // namespace causalcheck::turns
