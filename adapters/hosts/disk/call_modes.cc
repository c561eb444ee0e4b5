#include "adapters/hosts/disk/call_modes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fiemap.h>
#include <linux/fs.h>

#include "adapters/hosts/disk/traced_thread.h"

namespace causalcheck {
namespace {

// Newer than the headers that this builds with, or of a single file system.
constexpr int kWriteFlagDontCache = 0x80;      // RWF_DONTCACHE, of Linux 6.14
constexpr int kWriteFlagNoSignal = 0x100;      // RWF_NOSIGNAL, of Linux 6.18
constexpr int kAllocateWriteZeroes = 0x80;     // FALLOC_FL_WRITE_ZEROES, of Linux 6.17
constexpr unsigned kSyncBtrfs = _IO(0x94, 8);  // BTRFS_IOC_SYNC
constexpr unsigned kStartAtomicWriteOfF2fs = _IO(0xf5, 1);

constexpr int kKnownWriteFlags = RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND |
                                 kWriteFlagNoAppend | kWriteFlagDontCache | kWriteFlagNoSignal;

CallMode mode_of_allocation(int flags) {
  switch (flags & ~FALLOC_FL_KEEP_SIZE) {
    case 0:
    case FALLOC_FL_UNSHARE_RANGE:
      return CallMode::kPlain;
    case FALLOC_FL_PUNCH_HOLE:
    case FALLOC_FL_ZERO_RANGE:
    case kAllocateWriteZeroes:
      return CallMode::kRewrites;
    case FALLOC_FL_COLLAPSE_RANGE:
    case FALLOC_FL_INSERT_RANGE:
      return CallMode::kShifts;
    default:
      return CallMode::kUnknown;
  }
}

CallMode mode_of_control(const FileCall& call) {
  const TracedThread thread(call.thread);
  const auto unless_it_sets = [&](std::uint32_t synchronous) {
    std::uint32_t attributes = 0;
    static_cast<void>(thread.read_memory(call.address, &attributes, sizeof attributes));
    return (attributes & synchronous) == 0 ? CallMode::kPlain : CallMode::kChangesDurability;
  };
  const auto request = static_cast<unsigned>(call.flags);
  switch (request) {
    case FIBMAP:
    case FIGETBSZ:
    case FS_IOC_FIEMAP:
    case FIDEDUPERANGE:
      return CallMode::kPlain;
    case FS_IOC_SETFLAGS:
      return unless_it_sets(FS_SYNC_FL | FS_DIRSYNC_FL);
    case FS_IOC_FSSETXATTR:
      return unless_it_sets(FS_XFLAG_SYNC);
    case FICLONE:
    case FICLONERANGE: {  // some file systems sync it for O_DSYNC, which no manual promises
      const auto open = thread.open_file(call.file);
      return open && (open->flags & O_DSYNC) == 0 ? CallMode::kRewrites : CallMode::kUnknown;
    }
    case kSyncBtrfs:
    case kStartAtomicWriteOfF2fs:
      return CallMode::kChangesDurability;
    default:  // a request that only returns something is a query
      return _IOC_DIR(request) == _IOC_READ ? CallMode::kPlain : CallMode::kUnknown;
  }
}

}  // namespace

CallMode mode_of(const FileCall& call) {
  if (call.kind == FileCall::Kind::kAllocate) return mode_of_allocation(call.flags);
  if (call.kind == FileCall::Kind::kControl) return mode_of_control(call);
  return (call.flags & ~kKnownWriteFlags) == 0 ? CallMode::kPlain : CallMode::kUnknown;
}

std::string mode_text(const FileCall& call) {
  return fmt::format("{}{} {:#x}", call.name,
                     call.kind == FileCall::Kind::kControl ? "" : " with the flags",
                     static_cast<unsigned>(call.flags));
}

}  // namespace causalcheck
