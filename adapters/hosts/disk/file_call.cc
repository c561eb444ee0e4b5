#include "adapters/hosts/disk/file_call.h"

#ifdef CAUSALCHECK_HAS_LIBSECCOMP

#include <fcntl.h>
#include <linux/ioctl.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "harness/support/files/file_descriptor.h"
#include "harness/support/files/unwatched_reads.h"

namespace causalcheck {
namespace {

using CallKindOfFile = FileCall::Kind;
constexpr int kNoArgument = -1;

/// Which arguments of a call say what.
struct CallLayout {
  const char* name = "";
  CallKindOfFile kind = CallKindOfFile::kUnknown;
  int file = kNoArgument;
  int path = kNoArgument;
  int second_path = kNoArgument;
  bool has_directories = false;  // each path follows its directory
  int flags = kNoArgument;
  int offset = kNoArgument;
  int length = kNoArgument;
  int address = kNoArgument;
  int buffers = kNoArgument;
  int source = kNoArgument;
  int offset_address = kNoArgument;
};

constexpr auto kCallLayouts = std::to_array<CallLayout>({
    {.name = "io_uring_setup", .kind = CallKindOfFile::kAsyncSetup, .length = 0},
    {.name = "io_setup", .kind = CallKindOfFile::kAsyncSetup},
    {.name = "open", .kind = CallKindOfFile::kOpen, .path = 0, .flags = 1},
    {.name = "openat",
     .kind = CallKindOfFile::kOpen,
     .path = 1,
     .has_directories = true,
     .flags = 2},
    {.name = "openat2", .kind = CallKindOfFile::kOpen, .path = 1, .has_directories = true},
    {.name = "creat", .kind = CallKindOfFile::kOpen, .path = 0},
    {.name = "mkdir", .kind = CallKindOfFile::kCreate, .path = 0},
    {.name = "mkdirat", .kind = CallKindOfFile::kCreate, .path = 1, .has_directories = true},
    {.name = "mknod", .kind = CallKindOfFile::kCreate, .path = 0},
    {.name = "mknodat", .kind = CallKindOfFile::kCreate, .path = 1, .has_directories = true},
    {.name = "link", .kind = CallKindOfFile::kCreate, .path = 1},
    {.name = "linkat", .kind = CallKindOfFile::kCreate, .path = 3, .has_directories = true},
    {.name = "symlink", .kind = CallKindOfFile::kCreate, .path = 1},
    {.name = "symlinkat", .kind = CallKindOfFile::kCreate, .path = 2, .has_directories = true},
    {"rename", CallKindOfFile::kRename, kNoArgument, 1, 0},
    {"renameat", CallKindOfFile::kRename, kNoArgument, 3, 1, true},
    {"renameat2", CallKindOfFile::kRename, kNoArgument, 3, 1, true},
    {.name = "unlink", .kind = CallKindOfFile::kRemove, .path = 0},
    {.name = "unlinkat", .kind = CallKindOfFile::kRemove, .path = 1, .has_directories = true},
    {.name = "rmdir", .kind = CallKindOfFile::kRemove, .path = 0},
    {.name = "truncate", .kind = CallKindOfFile::kTruncatePath, .path = 0, .length = 1},
    {.name = "ftruncate", .kind = CallKindOfFile::kResize, .file = 0, .length = 1},
    {.name = "fallocate",
     .kind = CallKindOfFile::kAllocate,
     .file = 0,
     .flags = 1,
     .offset = 2,
     .length = 3},
    {.name = "write", .kind = CallKindOfFile::kWrite, .file = 0, .length = 2, .address = 1},
    {.name = "pwrite64",
     .kind = CallKindOfFile::kWrite,
     .file = 0,
     .offset = 3,
     .length = 2,
     .address = 1},
    {.name = "writev", .kind = CallKindOfFile::kWrite, .file = 0, .address = 1, .buffers = 2},
    {.name = "pwritev",
     .kind = CallKindOfFile::kWrite,
     .file = 0,
     .offset = 3,
     .address = 1,
     .buffers = 2},
    {.name = "pwritev2",
     .kind = CallKindOfFile::kWrite,
     .file = 0,
     .flags = 5,
     .offset = 3,
     .address = 1,
     .buffers = 2},
    {.name = "sendfile",
     .kind = CallKindOfFile::kWrite,
     .file = 0,
     .length = 3,
     .address = 2,
     .source = 1},
    {.name = "splice",
     .kind = CallKindOfFile::kWrite,
     .file = 2,
     .length = 4,
     .address = 1,
     .source = 0,
     .offset_address = 3},
    {.name = "copy_file_range",
     .kind = CallKindOfFile::kWrite,
     .file = 2,
     .length = 4,
     .address = 1,
     .source = 0,
     .offset_address = 3},
    {.name = "read", .kind = CallKindOfFile::kRead, .file = 0, .length = 2, .address = 1},
    {.name = "pread64",
     .kind = CallKindOfFile::kRead,
     .file = 0,
     .offset = 3,
     .length = 2,
     .address = 1},
    {.name = "readv", .kind = CallKindOfFile::kRead, .file = 0},
    {.name = "preadv", .kind = CallKindOfFile::kRead, .file = 0},
    {.name = "preadv2", .kind = CallKindOfFile::kRead, .file = 0},
    {.name = "mmap", .kind = CallKindOfFile::kMapShared, .file = 4, .flags = 3},
    {.name = "flock", .kind = CallKindOfFile::kLock, .file = 0},
    {.name = "ioctl", .kind = CallKindOfFile::kControl, .file = 0, .flags = 1, .address = 2},
    {.name = "sync_file_range", .kind = CallKindOfFile::kAwaitWriteBack, .file = 0, .flags = 3},
    {.name = "fsync", .kind = CallKindOfFile::kSync, .file = 0},
    {.name = "fdatasync", .kind = CallKindOfFile::kSyncData, .file = 0},
    {.name = "msync", .kind = CallKindOfFile::kSyncMapping, .flags = 2, .length = 1, .address = 0},
    {.name = "sync", .kind = CallKindOfFile::kSyncEverything},
    {.name = "syncfs", .kind = CallKindOfFile::kSyncFileSystem, .file = 0},
    {.name = "rt_sigaction", .kind = CallKindOfFile::kSignalHandler, .address = 1},
    {.name = "fstatfs", .kind = CallKindOfFile::kDescribeFileSystem, .file = 0, .address = 1},
    {.name = "shmget", .kind = CallKindOfFile::kGetIpcObject, .flags = 2},
    {.name = "semget", .kind = CallKindOfFile::kGetIpcObject, .flags = 2},
    {.name = "msgget", .kind = CallKindOfFile::kGetIpcObject, .flags = 1},
});

/// The conditions under which a call is reported; any one of them is enough. None: always.
std::vector<scmp_arg_cmp> conditions_of(const CallLayout& layout, bool with_reads) {
  const auto has_flag = [&layout](int flag) {
    const auto bits = static_cast<scmp_datum_t>(flag);
    return scmp_arg_cmp{static_cast<unsigned>(layout.flags), SCMP_CMP_MASKED_EQ, bits, bits};
  };
  if (layout.kind == CallKindOfFile::kSignalHandler) {
    return {{static_cast<unsigned>(layout.address), SCMP_CMP_NE, 0, 0}};
  }
  if (layout.kind == CallKindOfFile::kSyncMapping) return {has_flag(MS_SYNC)};
  if (layout.kind == CallKindOfFile::kAwaitWriteBack) {
    return {has_flag(SYNC_FILE_RANGE_WAIT_BEFORE), has_flag(SYNC_FILE_RANGE_WAIT_AFTER)};
  }
  if (layout.kind == CallKindOfFile::kControl) {
    // Every type of request but that of terminals, which has the frequent FIONBIO and FIONREAD.
    constexpr scmp_datum_t kOfTerminals = scmp_datum_t{'T'} << _IOC_TYPESHIFT;
    std::vector<scmp_arg_cmp> differs;
    for (unsigned i = 0; i < _IOC_TYPEBITS; ++i) {
      const scmp_datum_t bit = scmp_datum_t{1} << (_IOC_TYPESHIFT + i);
      differs.push_back(
          {static_cast<unsigned>(layout.flags), SCMP_CMP_MASKED_EQ, bit, bit & ~kOfTerminals});
    }
    return differs;
  }
  if (layout.kind == CallKindOfFile::kMapShared) return {has_flag(MAP_SHARED)};
  if (layout.kind == CallKindOfFile::kRead) return {{0, SCMP_CMP_GT, STDERR_FILENO, 0}};
  if (layout.kind != CallKindOfFile::kOpen || layout.flags == kNoArgument) return {};
  // Any file that is read may be the boot id.
  const scmp_datum_t spared = kUnwatchedOpen | (with_reads ? 0 : O_DIRECTORY);
  const scmp_arg_cmp of_a_file{static_cast<unsigned>(layout.flags), SCMP_CMP_MASKED_EQ, spared, 0};
  return {has_flag(O_WRONLY), has_flag(O_RDWR), has_flag(O_CREAT), has_flag(O_TRUNC), of_a_file};
}

bool is_reported_call(CallKindOfFile kind, ReportedCalls reported) {
  using enum FileCall::Kind;
  if (reported != ReportedCalls::kOfPaths) return kind != kRead || reported == ReportedCalls::kAll;
  return kind == kOpen || kind == kRename || kind == kRemove || kind == kTruncatePath ||
         kind == kSignalHandler;
}

Result<std::vector<sock_filter>> build_file_call_filter(ReportedCalls reported) {
  const auto failed = [](int negative) {
    return Error(ErrorCode::kUnavailable,
                 "libseccomp finds no seccomp listener (" +
                     std::generic_category().message(-negative) +
                     "); it needs Linux 5.5, and a sandbox that allows the call seccomp");
  };
  if (sizeof(void*) != sizeof(std::uint64_t)) {
    return Error(ErrorCode::kUnavailable, "file calls are watched on 64-bit machines only");
  }
  const std::unique_ptr<void, void (*)(void*)> filter(seccomp_init(SCMP_ACT_ALLOW),
                                                      &seccomp_release);
  if (filter == nullptr) return failed(-ENOMEM);
  int result = seccomp_attr_set(filter.get(), SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_NOTIFY);
  for (const CallLayout& layout : kCallLayouts) {
    const int number = seccomp_syscall_resolve_name(layout.name);
    if (number < 0) continue;  // this architecture does not have it
    if (!is_reported_call(layout.kind, reported)) continue;
    const std::vector<scmp_arg_cmp> conditions =
        conditions_of(layout, reported == ReportedCalls::kAll);
    if (result == 0 && conditions.empty()) {
      result = seccomp_rule_add_array(filter.get(), SCMP_ACT_NOTIFY, number, 0, nullptr);
    }
    for (const scmp_arg_cmp& one : conditions) {
      const std::array both{one, scmp_arg_cmp{3, SCMP_CMP_NE, kUnwatchedRead, 0}};
      const unsigned count = std::string_view(layout.name) == "read" ? 2 : 1;
      if (result == 0)
        result = seccomp_rule_add_array(filter.get(), SCMP_ACT_NOTIFY, number, count, both.data());
    }
  }
  // seccomp_load would give this process a single listener, and each folder needs its own.
  const FileDescriptor exported(::memfd_create("filter", MFD_CLOEXEC));
  if (result == 0) result = seccomp_export_bpf(filter.get(), exported.get());
  if (result != 0) return failed(result);
  std::vector<sock_filter> program(BPF_MAXINSNS);
  const ssize_t bytes =
      ::pread(exported.get(), program.data(), BPF_MAXINSNS * sizeof(sock_filter), 0);
  if (bytes <= 0) return failed(-EIO);
  program.resize(static_cast<std::size_t>(bytes) / sizeof(sock_filter));
  return program;
}

const CallLayout* layout_of(const seccomp_data& data) {
  static const std::map<int, const CallLayout*> by_number = [] {
    std::map<int, const CallLayout*> layouts;
    for (const CallLayout& one : kCallLayouts)
      layouts[seccomp_syscall_resolve_name(one.name)] = &one;
    return layouts;
  }();
  const auto found = by_number.find(data.nr);
  return data.arch != seccomp_arch_native() || found == by_number.end() ? nullptr : found->second;
}

}  // namespace

const Result<std::vector<sock_filter>>& file_call_filter(ReportedCalls reported) {
  using enum ReportedCalls;
  static const std::array programs{build_file_call_filter(kOfPaths),
                                   build_file_call_filter(kAllButReads),
                                   build_file_call_filter(kAll)};
  return programs.at(std::to_underlying(reported));
}

void launch_without_syncs(const std::function<void()>& start) {
  // A filter stays with its thread, so this takes a new one.
  std::async(std::launch::async, [&start] {
    const std::unique_ptr<void, void (*)(void*)> filter(seccomp_init(SCMP_ACT_ALLOW),
                                                        &seccomp_release);
    int result = seccomp_attr_set(filter.get(), SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_ALLOW);
    for (const int call : {SCMP_SYS(fsync), SCMP_SYS(fdatasync)}) {
      if (result == 0)
        result = seccomp_rule_add_array(filter.get(), SCMP_ACT_ERRNO(0), call, 0, nullptr);
    }
    const scmp_arg_cmp waits{2, SCMP_CMP_MASKED_EQ, MS_SYNC, MS_SYNC};
    if (result == 0)
      result = seccomp_rule_add_array(filter.get(), SCMP_ACT_ERRNO(0), SCMP_SYS(msync), 1, &waits);
    if (result == 0) static_cast<void>(seccomp_load(filter.get()));  // or else it is only slower
    start();
  }).get();
}

FileCall file_call_of(const seccomp_notif& notification) {
  FileCall call;
  call.thread = static_cast<pid_t>(notification.pid);
  const CallLayout* const layout = layout_of(notification.data);
  if (layout == nullptr) return call;
  const auto argument = [&](int index) -> std::uint64_t { return notification.data.args[index]; };
  const auto number = [&](int index) { return static_cast<int>(argument(index)); };
  call.kind = layout->kind;
  call.name = layout->name;
  if (layout->file != kNoArgument) call.file = number(layout->file);
  for (const int path : {layout->path, layout->second_path}) {
    if (path == kNoArgument) continue;
    call.paths.push_back({layout->has_directories ? number(path - 1) : AT_FDCWD, argument(path)});
  }
  if (layout->flags != kNoArgument) call.flags = number(layout->flags);
  if (layout->offset != kNoArgument) call.offset = argument(layout->offset);
  if (layout->length != kNoArgument) call.length = argument(layout->length);
  if (layout->address != kNoArgument) call.address = argument(layout->address);
  if (layout->buffers != kNoArgument) call.buffers = argument(layout->buffers);
  if (layout->source != kNoArgument) call.source = number(layout->source);
  if (layout->offset_address != kNoArgument) call.offset_address = argument(layout->offset_address);
  if (call.kind == CallKindOfFile::kSignalHandler) call.signal = number(0);
  if (call.kind == CallKindOfFile::kGetIpcObject) call.ipc_key = number(0);
  if (call.name == "pwritev2" && call.offset == UINT64_MAX) call.offset.reset();
  // Flags that are not in a register are taken to be all that matter.
  if (call.kind == CallKindOfFile::kOpen && layout->flags == kNoArgument) {
    call.flags = O_CREAT | O_TRUNC;
  }
  return call;
}

}  // namespace causalcheck

#else

namespace causalcheck {

const Result<std::vector<sock_filter>>& file_call_filter(ReportedCalls /*reported*/) {
  static const Result<std::vector<sock_filter>> none =
      Error(ErrorCode::kUnavailable, "CausalCheck was built without libseccomp-dev");
  return none;
}

void launch_without_syncs(const std::function<void()>& start) { start(); }

FileCall file_call_of(const seccomp_notif&) { return {}; }

}  // namespace causalcheck

#endif
