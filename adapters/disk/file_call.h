#pragma once

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/result.h"

namespace causalcheck {

/// A system call on files that a watched thread is about to make.
struct FileCall {
  enum class Kind : std::uint8_t {
    kUnknown,     // of another architecture, such as a 32-bit program
    kAsyncSetup,  // io_uring or kernel AIO, whose operations no filter sees
    kOpen,        // for writing
    kCreate,      // of a directory or a link
    kRename,
    kRemove,
    kTruncatePath,
    kResize,
    kWrite,
    kLock,
    kSync,
    kSyncMapping,
    kSyncEverything,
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
  int open_flags = 0;
  bool is_synchronous = false;            // a write that asks for it itself
  std::optional<std::uint64_t> offset{};  // of a write; none: at the file's position
  std::uint64_t length = 0;               // of a write or a mapping; the new size of a file
  std::uint64_t address = 0;              // of a mapping, or of a list of buffers
  std::uint64_t buffers = 0;              // in that list
};

/// The seccomp program that reports these calls to a listener.
/// Errors: kUnavailable if libseccomp is missing, or finds the kernel too old.
[[nodiscard]] const Result<std::vector<sock_filter>>& file_call_filter();

[[nodiscard]] FileCall file_call_of(const seccomp_notif& notification);

}  // namespace causalcheck
