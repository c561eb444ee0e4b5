// Opening, describing and locking files. The harness sees them as they are.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>

#include <filesystem>
#include <fstream>

#include "adapters/hosts/virtual_time/calls/machine_calls.h"
#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/isolation.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

std::string absolute_path(const Thread& thread, int directory, const std::string& path) {
  namespace fs = std::filesystem;
  if (path.starts_with('/')) return path;
  std::error_code closed;
  const std::string link = directory == AT_FDCWD ? "cwd" : "fd/" + std::to_string(directory);
  return fs::read_symlink(thread.proc_path(link), closed) / path;
}

Next on_open(Simulation& simulation, Thread& thread) {
  if (thread.host().is_harness()) return Next::kResume;
  const int position = thread.number() == SYS_openat ? 1 : 0;
  const std::string path = absolute_path(thread, position == 0 ? AT_FDCWD : thread.int_argument(0),
                                         thread.text_at(thread.argument(position)));
  if (!shows_machine(path)) {
    const bool reads_file =
        (thread.int_argument(position + 1) & (O_ACCMODE | O_DIRECTORY)) == O_RDONLY;
    if (reads_file && !path.starts_with("/dev/") && !path.starts_with("/proc/"))
      simulation.outcome.files.insert(path);
    if (struct stat status{};
        (thread.int_argument(position + 1) & O_TRUNC) != 0 && ::stat(path.c_str(), &status) == 0)
      simulation.statuses.note_write(status, simulation.read_clock(thread, ClockKind::kWall));
    return Next::kResume;
  }
  const std::optional<std::string> content = canned_file(simulation, thread, path);
  if (!content) throw CallError{ENOENT};
  const std::string canned = std::string(kScratchFolder) + "/.canned";
  std::ofstream(canned) << *content;
  const std::int64_t file = thread.run(thread.number(), {{position, simulation.page.lend(canned)}});
  ::unlink(canned.c_str());
  return answer(thread, file);
}

Next on_stat(Simulation& simulation, Thread& thread) {
  if (thread.host().is_harness()) return Next::kResume;
  const std::int64_t result = thread.run(thread.number());
  if (result == 0) {
    const Word place = thread.argument(thread.number() == SYS_newfstatat ? 2 : 1);
    auto status = thread.get<struct stat>(place);
    simulation.statuses.hide_machine(status, simulation.read_clock(thread, ClockKind::kWall));
    thread.put(place, status);
  }
  return answer(thread, result);
}

Next on_utimensat(Simulation& simulation, Thread& thread) {
  const std::string path =
      thread.argument(1) == 0
          ? thread.proc_path("fd/" + std::to_string(thread.int_argument(0)))
          : absolute_path(thread, thread.int_argument(0), thread.text_at(thread.argument(1)));
  const timespec time = thread.argument(2) == 0
                            ? timespec{0, UTIME_NOW}
                            : thread.get<timespec>(thread.argument(2) + sizeof time);
  if (struct stat status{}; time.tv_nsec != UTIME_OMIT && ::stat(path.c_str(), &status) == 0) {
    simulation.statuses.note_write(
        status, time.tv_nsec == UTIME_NOW
                    ? simulation.read_clock(thread, ClockKind::kWall)
                    : std::min(time.tv_sec, kForEver / kSecond) * kSecond + time.tv_nsec);
  }
  return Next::kResume;
}

// Nothing tells when a lock becomes free, so it is tried again and again.
Next retry_lock(Simulation& simulation, Thread& thread, std::int64_t result) {
  if (result != -EAGAIN) return answer(thread, result);
  return is_interrupted(thread) ? answer_interrupted(thread) : back_off(simulation, thread);
}

Next on_flock(Simulation& simulation, Thread& thread) {
  if ((thread.argument(1) & LOCK_NB) != 0) return Next::kResume;
  return retry_lock(simulation, thread, thread.run(SYS_flock, {{1, thread.argument(1) | LOCK_NB}}));
}

Next on_blocking_fcntl(Simulation& simulation, Thread& thread) {
  const Word command = thread.int_argument(1) == F_SETLKW ? F_SETLK : F_OFD_SETLK;
  return retry_lock(simulation, thread, thread.run(SYS_fcntl, {{1, command}}));
}

// Its time has passed in attempt_call.
Next on_sync(Simulation& /*simulation*/, Thread& /*thread*/) { return Next::kResume; }

}  // namespace

TrappedCalls file_calls() {
  using enum TrappedCall::Cost;
  return {{SYS_openat, on_open, kFree},
          {SYS_open, on_open, kFree},
          {SYS_newfstatat, on_stat, kFree},
          {SYS_fstat, on_stat, kFree},
          {SYS_stat, on_stat, kFree},
          {SYS_lstat, on_stat, kFree},
          {SYS_utimensat, on_utimensat, kFree},
          {SYS_fsync, on_sync, kOnFile},
          {SYS_fdatasync, on_sync, kOnFile},
          {SYS_flock, on_flock},
          {SYS_fcntl, on_blocking_fcntl, kUsual, {{.argument = 1, .value = F_SETLKW}}},
          {SYS_fcntl, on_blocking_fcntl, kUsual, {{.argument = 1, .value = F_OFD_SETLKW}}}};
}

}  // namespace causalcheck::virtual_time
