#pragma once

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/support/result.h"

namespace causalcheck {

inline constexpr int kWriteFlagNoAppend = 0x20;  // RWF_NOAPPEND, of Linux 6.9

/// A system call on files that a watched thread is about to make.
struct FileCall {
  enum class Kind : std::uint8_t {
    kUnknown,     // of another architecture, such as a 32-bit program
    kAsyncSetup,  // io_uring or kernel AIO, whose operations no filter sees
    kOpen,
    kCreate,  // of a directory or a link
    kRename,
    kRemove,
    kTruncatePath,
    kResize,
    kAllocate,
    kWrite,
    kRead,
    kMapShared,
    kLock,
    kControl,         // ioctl
    kAwaitWriteBack,  // sync_file_range, which flushes neither metadata nor the disk's cache
    kSync,
    kSyncData,
    kSyncMapping,
    kSyncFileSystem,
    kSyncEverything,
    kSignalHandler,       // decides whether a signal makes a watched call fail
    kDescribeFileSystem,  // fstatfs
    kGetIpcObject,        // of System V
  };
  /// A path in the thread's memory, and the directory that it is relative to.
  struct Path {
    int directory = 0;
    std::uint64_t address = 0;
  };

  Kind kind = Kind::kUnknown;
  std::string_view name{};  // "fsync"
  pid_t thread = 0;
  int file = -1;
  std::vector<Path> paths{};
  int flags = 0;                           // or the request of an ioctl
  std::optional<std::uint64_t> offset{};   // of a read, a write or fallocate
  std::uint64_t offset_address = 0;        // of that offset, if the call takes a pointer
  std::uint64_t length = 0;                // of a read, write, range or ring; a file's new size
  std::optional<std::uint64_t> buffers{};  // their number, if a write takes a list
  std::optional<int> source{};             // the descriptor that a write copies from
  /// Of the bytes, the list of buffers or the source's offset; of a mapping; of a signal's action;
  /// of the argument of an ioctl.
  std::uint64_t address = 0;
  int signal = 0;
  int ipc_key = 0;
  /// Since the last call that was reported, a signal has ended a thread's wait for the listener.
  bool follows_withdrawal = false;
  bool was_delayed = false;  // the listener has heard of it before

  [[nodiscard]] bool opens_to_read() const {
    return kind == Kind::kOpen && (flags & (O_ACCMODE | O_CREAT | O_TRUNC)) == O_RDONLY;
  }
};

/// Which of these calls a listener hears of. Each has those before it too.
enum class ReportedCalls : std::uint8_t {
  kOfPaths,  // those that open, rename, remove or truncate by name, and the handlers of signals
  kAllButReads,
  kAll,
};

/// The seccomp program that reports them.
/// Errors: kUnavailable if libseccomp is missing, or finds the kernel too old.
[[nodiscard]] const Result<std::vector<sock_filter>>& file_call_filter(ReportedCalls reported);

/// Runs `start`. In the processes that it starts, fsync and fdatasync do nothing, where seccomp can
/// arrange that.
void launch_without_syncs(const std::function<void()>& start);

[[nodiscard]] FileCall file_call_of(const seccomp_notif& notification);

}  // namespace causalcheck
