// Opening, describing and syncing files. The harness sees them as they are, but for their times.
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>

#include "adapters/hosts/virtual_time/calls/file_time_calls.h"
#include "adapters/hosts/virtual_time/calls/machine_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/isolation.h"

namespace causalcheck::virtual_time {
namespace {

std::string absolute_path(const Thread& thread, int directory, const std::string& path) {
  if (path.starts_with('/')) return path;
  return std::filesystem::path(link_text(thread.reach(directory, ""))) / path;
}

int flags_of_open(const Thread& thread) {
  const long number = thread.number();
  if (number == SYS_creat) return O_CREAT | O_WRONLY | O_TRUNC;
  if (number == kOpenat2Call) return thread.get<int>(thread.argument(2));
  return thread.int_argument(number == SYS_openat ? 2 : 1);
}

Next open_canned_file(Simulation& simulation, Thread& thread, int position,
                      const std::string& path) {
  const std::optional<std::string> content = canned_file(simulation, thread, path);
  if (!content) {
    if (!is_seldom_needed(path) && status_at(thread.reach(AT_FDCWD, path)))
      simulation.deviate(path + " is hidden", Harm::kFailure);
    throw CallError{ENOENT};
  }
  const std::string canned = std::string(kScratchFolder) + "/.canned";
  std::ofstream(canned) << *content;
  const std::int64_t file = thread.run(thread.number(), {{position, simulation.page.lend(canned)}});
  ::unlink(canned.c_str());
  return answer(thread, file);
}

// Others, such as a terminal or a disk, work in real time. The simulation has no /dev/tty.
void check_device(Simulation& simulation, const std::string& path, const std::string& reached) {
  constexpr unsigned kMemoryDevices = 1;  // null, zero, full, random and urandom
  const std::optional<struct stat> status = status_at(reached);
  if (status &&
      (S_ISBLK(status->st_mode) ||
       (S_ISCHR(status->st_mode) && major(status->st_rdev) != kMemoryDevices)) &&
      path != "/dev/tty")
    simulation.deviate("the device " + path + " is not simulated");
}

// Before Linux 6.6, files in memory refuse O_DIRECT.
std::int64_t run_open(Simulation& simulation, Thread& thread) {
  const std::int64_t file = thread.run(thread.number());
  if (file == -EINVAL && (flags_of_open(thread) & O_DIRECT) != 0)
    simulation.deviate("O_DIRECT failed, and may work on a disk", Harm::kFailure);
  return file;
}

Next create_file(Simulation& simulation, Thread& thread, const std::string& reached,
                 bool has_name) {
  const std::int64_t file = run_open(simulation, thread);
  if (file < 0) return answer(thread, file);
  if (has_name) note_new_name(simulation, thread, reached);
  simulation.statuses.note_birth(status_of(thread.process->copy_of(static_cast<int>(file))),
                                 simulation.wall_time(thread));
  return answer(thread, file);
}

Next on_open(Simulation& simulation, Thread& thread) {
  const int position = thread.number() == SYS_open || thread.number() == SYS_creat ? 0 : 1;
  const int directory = position == 0 ? AT_FDCWD : thread.int_argument(0);
  const std::string given = thread.text_at(thread.argument(position));
  const std::string reached = thread.reach(directory, given);
  const int flags = flags_of_open(thread);
  if (!thread.host().is_harness()) {
    const std::string path = absolute_path(thread, directory, given);
    if (shows_machine(path)) return open_canned_file(simulation, thread, position, path);
    if (path.starts_with("/dev/")) {
      check_device(simulation, path, reached);
    } else if ((flags & (O_ACCMODE | O_DIRECTORY)) == O_RDONLY && !path.starts_with("/proc/")) {
      simulation.outcome.files.insert(path);
    }
  }
  if ((flags & O_TMPFILE) == O_TMPFILE) return create_file(simulation, thread, reached, false);
  if ((flags & (O_CREAT | O_TRUNC | O_DIRECT)) == 0) return Next::kResume;
  const std::optional<struct stat> old = status_at(reached);
  if (!old) return create_file(simulation, thread, reached, true);
  if ((flags & (O_TRUNC | O_EXCL)) == O_TRUNC && S_ISREG(old->st_mode))
    simulation.statuses.note_write(*old, simulation.wall_time(thread));
  return (flags & O_DIRECT) == 0 ? Next::kResume : answer(thread, run_open(simulation, thread));
}

// The harness puts the times that it has read on the files that it rebuilds.
void hide_machine(Simulation& simulation, const Thread& thread, struct stat& status,
                  timespec* born) {
  simulation.statuses.show_times(status, born, simulation.wall_time(thread));
  if (!thread.host().is_harness()) simulation.statuses.hide_numbers(status);
}

Next on_stat(Simulation& simulation, Thread& thread) {
  const std::int64_t result = thread.run(thread.number());
  if (result == 0) {
    const Word place = thread.argument(thread.number() == SYS_newfstatat ? 2 : 1);
    auto status = thread.get<struct stat>(place);
    hide_machine(simulation, thread, status, nullptr);
    thread.put(place, status);
  }
  return answer(thread, result);
}

Next on_statx(Simulation& simulation, Thread& thread) {
  const std::int64_t result = thread.run(SYS_statx, {{3, thread.argument(3) | STATX_BASIC_STATS}});
  if (result != 0) return answer(thread, result);
  auto whole = thread.get<struct statx>(thread.argument(4));
  struct stat status {};
  status.st_dev = makedev(whole.stx_dev_major, whole.stx_dev_minor);
  status.st_ino = whole.stx_ino;
  status.st_mode = whole.stx_mode;
  status.st_nlink = whole.stx_nlink;
  timespec born{};
  const auto times = {
      std::pair(&whole.stx_atime, &status.st_atim), std::pair(&whole.stx_mtime, &status.st_mtim),
      std::pair(&whole.stx_ctime, &status.st_ctim), std::pair(&whole.stx_btime, &born)};
  for (const auto& [stamp, time] : times) *time = {stamp->tv_sec, stamp->tv_nsec};
  hide_machine(simulation, thread, status, &born);
  for (const auto& [stamp, time] : times)
    *stamp = {time->tv_sec, static_cast<std::uint32_t>(time->tv_nsec), 0};
  whole.stx_dev_major = major(status.st_dev);
  whole.stx_dev_minor = minor(status.st_dev);
  whole.stx_ino = status.st_ino;
  thread.put(thread.argument(4), whole);
  return answer(thread, 0);
}

// Its time has passed in attempt_call.
Next on_sync(Simulation& /*simulation*/, Thread& /*thread*/) { return Next::kResume; }

}  // namespace

TrappedCalls file_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_openat, on_open, kFree},     {SYS_open, on_open, kFree},
          {SYS_creat, on_open, kFree},      {kOpenat2Call, on_open, kFree},
          {SYS_newfstatat, on_stat, kFree}, {SYS_fstat, on_stat, kFree},
          {SYS_stat, on_stat, kFree},       {SYS_lstat, on_stat, kFree},
          {SYS_statx, on_statx, kFree},     {SYS_fsync, on_sync, kOnFile},
          {SYS_fdatasync, on_sync, kOnFile}};
}

}  // namespace causalcheck::virtual_time
