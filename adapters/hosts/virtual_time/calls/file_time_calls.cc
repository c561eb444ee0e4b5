// The calls that move the times of files, other than opening and writing. They run as they are.
#include "adapters/hosts/virtual_time/calls/file_time_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <utime.h>

#include <array>
#include <filesystem>

#include "adapters/hosts/virtual_time/calls/waiting.h"

namespace causalcheck::virtual_time {
namespace {

using FileStatus = std::optional<struct stat>;
constexpr int kNone = -1;

/// The positions of the arguments that name a file. Without a path it is `directory` itself.
struct FileArguments {
  int directory = kNone;
  int path = kNone;
  int flags = kNone;    // that may have AT_SYMLINK_NOFOLLOW
  bool follows = true;  // a symbolic link
};
constexpr FileArguments kDescriptor{.directory = 0};
constexpr FileArguments kPath{.path = 0};
constexpr FileArguments kLink{.path = 0, .follows = false};
constexpr FileArguments kPathAt{0, 1};

std::string path_in_call(const Thread& thread, FileArguments file) {
  const bool has_path = file.path != kNone && thread.argument(file.path) != 0;
  return thread.reach(file.directory == kNone ? AT_FDCWD : thread.int_argument(file.directory),
                      has_path ? thread.text_at(thread.argument(file.path)) : "");
}

FileStatus status_in_call(const Thread& thread, FileArguments file) {
  const std::string path = path_in_call(thread, file);
  const bool is_descriptor =
      file.directory != kNone && path == thread.reach(thread.int_argument(file.directory), "");
  const int flags = file.flags == kNone ? 0 : thread.int_argument(file.flags);
  return status_at(path, is_descriptor || (file.follows && (flags & AT_SYMLINK_NOFOLLOW) == 0));
}

FileStatus folder_of(const std::string& path) {
  return status_at(
      std::filesystem::path(path.substr(0, path.find_last_not_of('/') + 1)).parent_path());
}

/// A directory entry as it is now.
class Entry {
 public:
  explicit Entry(const std::string& path)
      : folder_(folder_of(path)), file_(status_at(path, false)) {}

  /// It was made, moved or removed.
  void note_change(Simulation& simulation, const Thread& thread) const {
    if (folder_) simulation.statuses.note_write(*folder_, simulation.wall_time(thread));
    if (file_) simulation.statuses.note_change(*file_, simulation.wall_time(thread));
  }

 private:
  const FileStatus folder_;
  const FileStatus file_;
};

template <FileArguments kFile>
Next on_create(Simulation& simulation, Thread& thread) {
  const std::int64_t result = thread.run(thread.number());
  if (result == 0) note_new_name(simulation, thread, path_in_call(thread, kFile));
  return answer(thread, result);
}

template <FileArguments kFile>
Next on_link(Simulation& simulation, Thread& thread) {
  const std::int64_t result = thread.run(thread.number());
  if (result == 0) Entry(path_in_call(thread, kFile)).note_change(simulation, thread);
  return answer(thread, result);
}

template <FileArguments... kFiles>
Next on_move_or_remove(Simulation& simulation, Thread& thread) {
  const std::array entries{Entry(path_in_call(thread, kFiles))...};
  const std::int64_t result = thread.run(thread.number());
  for (const Entry& entry : entries) {
    if (result == 0) entry.note_change(simulation, thread);
  }
  return answer(thread, result);
}

/// Runs the call, and hands its file to `note` if it has succeeded.
template <class Note>
std::int64_t run_and_note(Simulation& simulation, Thread& thread, FileArguments file,
                          const Note& note) {
  const std::int64_t result = thread.run(thread.number());
  if (const FileStatus status = result < 0 ? std::nullopt : status_in_call(thread, file))
    std::invoke(note, simulation.statuses, *status, simulation.wall_time(thread));
  return result;
}

template <FileArguments kFile>
Next on_attribute(Simulation& simulation, Thread& thread) {
  const std::int64_t result = run_and_note(simulation, thread, kFile, &FileStatuses::note_change);
  if (result == -EOPNOTSUPP && thread.number() >= SYS_setxattr &&
      thread.number() <= SYS_fsetxattr && thread.text_at(thread.argument(1)).starts_with("user."))
    simulation.deviate("an extended attribute failed, and may work on a disk", Harm::kFailure);
  return answer(thread, result);
}

template <FileArguments kFile>
Next on_content(Simulation& simulation, Thread& thread) {
  const std::int64_t result = run_and_note(simulation, thread, kFile, &FileStatuses::note_write);
  if (result == -EOPNOTSUPP && thread.number() == SYS_fallocate) {
    simulation.deviate(fmt::format("mode {:#x} of fallocate failed, and may work on a disk",
                                   thread.int_argument(1)),
                       Harm::kFailure);
  }
  return answer(thread, result);
}

/// The times of access and modification, which follow the path.
std::array<timespec, 2> times_in_call(const Thread& thread, FileArguments file) {
  const Word place = thread.argument(file.path + 1);
  if (place == 0) return {{{0, UTIME_NOW}, {0, UTIME_NOW}}};
  if (thread.number() == SYS_utime) {
    const auto seconds = thread.get<utimbuf>(place);
    return {{{seconds.actime, 0}, {seconds.modtime, 0}}};
  }
  auto times = thread.get<std::array<timespec, 2>>(place);  // a timeval has the same layout
  for (timespec& time : times) time.tv_nsec *= thread.number() == SYS_utimensat ? 1 : kMicrosecond;
  return times;
}

template <FileArguments kFile>
Next on_set_times(Simulation& simulation, Thread& thread) {
  const auto note = [&thread](FileStatuses& statuses, const struct stat& status, Nanos now) {
    const std::array<timespec, 2> times = times_in_call(thread, kFile);
    statuses.set_times(status, times.front(), times.back(), now);
  };
  return answer(thread, run_and_note(simulation, thread, kFile, note));
}

Next on_shared_mapping(Simulation& simulation, Thread& thread) {
  const FileDescriptor file = thread.process->copy_of(thread.int_argument(4));
  const struct stat status = status_of(file);
  if (S_ISREG(status.st_mode) && (::fcntl(file.get(), F_GETFL) & O_ACCMODE) == O_RDWR)
    simulation.statuses.note_mapping(file.get(), status, simulation.wall_time(thread));
  return Next::kResume;
}

}  // namespace

void note_new_name(Simulation& simulation, const Thread& thread, const std::string& path) {
  const Nanos now = simulation.wall_time(thread);
  if (const FileStatus folder = folder_of(path)) simulation.statuses.note_write(*folder, now);
  if (const FileStatus file = status_at(path, false)) simulation.statuses.note_birth(*file, now);
}

TrappedCalls file_time_calls() {
  constexpr FileArguments kSecondPath{.path = 1};
  constexpr FileArguments kSecondPathAt{2, 3};
  constexpr TrappedCall::Condition kSharesFile{
      .argument = 3, .value = MAP_SHARED, .mask = MAP_SHARED | MAP_ANONYMOUS};
  TrappedCalls calls{{SYS_mkdir, on_create<kPath>},
                     {SYS_mkdirat, on_create<kPathAt>},
                     {SYS_mknod, on_create<kPath>},
                     {SYS_mknodat, on_create<kPathAt>},
                     {SYS_symlink, on_create<kSecondPath>},
                     {SYS_symlinkat, on_create<FileArguments{1, 2}>},
                     {SYS_link, on_link<kSecondPath>},
                     {SYS_linkat, on_link<kSecondPathAt>},
                     {SYS_unlink, on_move_or_remove<kPath>},
                     {SYS_unlinkat, on_move_or_remove<kPathAt>},
                     {SYS_rmdir, on_move_or_remove<kPath>},
                     {SYS_rename, on_move_or_remove<kPath, kSecondPath>},
                     {SYS_renameat, on_move_or_remove<kPathAt, kSecondPathAt>},
                     {SYS_renameat2, on_move_or_remove<kPathAt, kSecondPathAt>},
                     {SYS_chmod, on_attribute<kPath>},
                     {SYS_fchmod, on_attribute<kDescriptor>},
                     {SYS_fchmodat, on_attribute<kPathAt>},
                     {kFchmodat2Call, on_attribute<FileArguments{0, 1, 3}>},
                     {SYS_chown, on_attribute<kPath>},
                     {SYS_lchown, on_attribute<kLink>},
                     {SYS_fchown, on_attribute<kDescriptor>},
                     {SYS_fchownat, on_attribute<FileArguments{0, 1, 4}>},
                     {SYS_setxattr, on_attribute<kPath>},
                     {SYS_lsetxattr, on_attribute<kLink>},
                     {SYS_fsetxattr, on_attribute<kDescriptor>},
                     {SYS_removexattr, on_attribute<kPath>},
                     {SYS_lremovexattr, on_attribute<kLink>},
                     {SYS_fremovexattr, on_attribute<kDescriptor>},
                     {SYS_truncate, on_content<kPath>},
                     {SYS_fallocate, on_content<kDescriptor>},
                     {SYS_copy_file_range, on_content<FileArguments{.directory = 2}>},
                     {SYS_utime, on_set_times<kPath>},
                     {SYS_utimes, on_set_times<kPath>},
                     {SYS_futimesat, on_set_times<kPathAt>},
                     {SYS_utimensat, on_set_times<FileArguments{0, 1, 3}>},
                     {.number = SYS_mmap, .attempt = on_shared_mapping, .condition = kSharesFile}};
  for (TrappedCall& call : calls) call.cost = TrappedCall::Cost::kFree;
  return calls;
}

}  // namespace causalcheck::virtual_time
