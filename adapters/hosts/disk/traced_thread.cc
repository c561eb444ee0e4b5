#include "adapters/hosts/disk/traced_thread.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <climits>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kCopiedWriteBytesMax = 16U << 20U;
constexpr std::uint64_t kPipeBytesMax = 1U << 20U;

/// One entry of /proc/PID/maps or smaps.
struct MemoryArea {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  TracedThread::MappedRange file{};  // with the offset of `low`
  bool is_shared = false;
  bool is_writable = false;
  bool is_locked = false;
};

/// The areas that overlap [begin, end), in order. Only smaps, which is slow, tells which are locked
/// and which are private because their file was opened read-only.
std::optional<std::vector<MemoryArea>> memory_areas(const std::string& listing, std::uint64_t begin,
                                                    std::uint64_t end) {
  std::ifstream lines(listing);
  if (!lines) return std::nullopt;
  std::vector<MemoryArea> areas;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("VmFlags:") && !areas.empty()) {
      areas.back().is_shared = line.contains(" sh");
      areas.back().is_locked = line.contains(" lo");
    }
    if (line.find(':') < line.find(' ')) continue;  // a detail of smaps
    // "7f00-7f80 rw-s 00000000 08:01 1234   /path/to/file"
    std::istringstream fields(line);
    MemoryArea area;
    char separator = 0;
    if (!(fields >> std::hex >> area.low >> separator >> area.high)) return std::nullopt;
    if (area.low >= end) break;
    if (area.high <= begin) continue;
    std::string access;
    unsigned int major_number = 0;
    unsigned int minor_number = 0;
    fields >> access >> area.file.offset >> major_number >> separator >> minor_number;
    if (!(fields >> std::dec >> area.file.inode)) return std::nullopt;
    std::getline(fields >> std::ws, area.file.name);
    area.file.device = makedev(major_number, minor_number);
    area.is_shared = access.ends_with('s');
    area.is_writable = access.contains('w');
    areas.push_back(std::move(area));
  }
  return areas;
}

}  // namespace

std::size_t TracedThread::read_memory(std::uint64_t address, void* into, std::size_t bytes) const {
  const iovec here{into, bytes};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is an address of another process
  const iovec there{reinterpret_cast<void*>(address), bytes};
  ssize_t got = ::process_vm_readv(thread_, &here, 1, &there, 1, 0);
  if (got < 0) {  // some sandboxes refuse that call
    const FileDescriptor memory(::open((proc_ + "/mem").c_str(), O_RDONLY | O_CLOEXEC));
    got = ::pread(memory.get(), into, bytes, static_cast<off_t>(address));
  }
  return static_cast<std::size_t>(std::max<ssize_t>(got, 0));
}

std::uint64_t TracedThread::stack_pointer() const {
  // We may hear of a call before its thread sleeps, and until then its registers are not shown.
  constexpr int kWaitsMax = 5000;
  std::string line;
  for (int waits = 0; waits < kWaitsMax; ++waits) {
    if (!std::getline(std::ifstream(proc_ + "/syscall"), line) || line != "running") break;
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
  // The stack pointer follows the call's number and six arguments.
  std::istringstream fields(line);
  std::array<std::uint64_t, 8> registers{};
  for (std::uint64_t& one : registers) fields >> std::hex >> one;
  return fields ? registers.back() : 0;
}

// The stack of the first thread begins at a random place, and that of any other at a page.
std::uint32_t TracedThread::stack_depth() const {
  constexpr int kFieldsFromNameToStackStart = 26;
  constexpr std::uint64_t kFirstStackBytesMax = 64U << 20U;
  constexpr std::uint64_t kPageBytes = 4096;
  std::string line;
  std::getline(std::ifstream(proc_ + "/stat"), line);
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  for (int i = 1; i < kFieldsFromNameToStackStart; ++i) fields >> line;
  std::uint64_t start = 0;
  fields >> start;
  const std::uint64_t pointer = stack_pointer();
  return static_cast<std::uint32_t>(
      ((start - pointer < kFirstStackBytesMax ? start : 0) - pointer) % kPageBytes);
}

// `syscall` has pushed nothing.
std::string TracedThread::caller_of_syscall() const {
  std::uint64_t caller = 0;
  if (read_memory(stack_pointer(), &caller, sizeof caller) != sizeof caller) return "";
  const auto areas = memory_areas(proc_ + "/maps", caller, caller + 1);
  if (!areas || areas->empty()) return "";
  return std::filesystem::path(areas->front().file.name).filename();
}

std::string TracedThread::path_of(int file) const { return proc_ + "/fd/" + std::to_string(file); }

bool TracedThread::write_memory(std::uint64_t address, void* from, std::size_t bytes) const {
  const iovec here{from, bytes};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is an address of another process
  const iovec there{reinterpret_cast<void*>(address), bytes};
  return std::cmp_equal(::process_vm_writev(thread_, &here, 1, &there, 1, 0), bytes);
}

std::optional<std::string> TracedThread::text_at(std::uint64_t address) const {
  std::array<char, PATH_MAX> bytes{};
  const std::string_view got(bytes.data(), read_memory(address, bytes.data(), bytes.size()));
  const std::size_t end = got.find('\0');
  if (end == std::string_view::npos) return std::nullopt;
  return std::string(got.substr(0, end));
}

std::optional<std::string> TracedThread::path_of(const FileCall::Path& path) const {
  const std::optional<std::string> given = text_at(path.address);
  if (!given) return std::nullopt;
  // In this process, these names would lead to its own descriptors.
  for (const std::string_view own : {"/proc/self/fd/", "/proc/thread-self/fd/", "/dev/fd/"}) {
    if (given->starts_with(own)) return proc_ + "/fd/" + given->substr(own.size());
  }
  if (given->starts_with('/')) return proc_ + "/root" + *given;
  return (path.directory == AT_FDCWD ? proc_ + "/cwd" : path_of(path.directory)) + '/' + *given;
}

std::vector<int> TracedThread::descriptors() const {
  std::vector<int> files;
  std::error_code error;
  for (std::filesystem::directory_iterator at(proc_ + "/fd", error), end; !error && at != end;
       at.increment(error)) {
    files.push_back(std::stoi(at->path().filename()));
  }
  return files;
}

std::optional<TracedThread::Process> TracedThread::process() const {
  constexpr int kHexadecimal = 16;
  std::ifstream status(proc_ + "/status");
  std::optional<Process> process;
  for (std::string line; std::getline(status, line);) {
    const auto value = [&line] { return line.substr(line.find(':') + 1); };
    if (line.starts_with("Tgid:")) process = Process{.id = std::stoi(value())};
    if (line.starts_with("PPid:") && process) process->parent = std::stoi(value());
    if ((line.starts_with("SigPnd:") || line.starts_with("ShdPnd:")) && process) {
      process->pending_signals |= std::stoull(value(), nullptr, kHexadecimal);
    }
    if (line.starts_with("SigCgt:") && process) {
      process->caught_signals = std::stoull(value(), nullptr, kHexadecimal);
    }
  }
  return process;
}

std::string TracedThread::environment() const {
  std::ostringstream variables;
  variables << std::ifstream(proc_ + "/environ").rdbuf();
  return variables.str();
}

std::optional<TracedThread::OpenFile> TracedThread::open_file(int file) const {
  std::ifstream info(proc_ + "/fdinfo/" + std::to_string(file));
  OpenFile open;
  std::string label;
  if (!(info >> label >> open.position >> label >> std::oct >> open.flags)) return std::nullopt;
  return open;
}

bool TracedThread::can_sync(int file) const {
  const std::optional<OpenFile> open = open_file(file);
  return open && (open->flags & O_PATH) == 0;
}

bool TracedThread::is_interrupting_handler(std::uint64_t address) const {
  constexpr std::uint64_t kIgnored = 1;  // SIG_IGN; SIG_DFL is 0
  struct {
    std::uint64_t handler = 0;
    std::uint64_t flags = 0;
  } action;  // the start of the kernel's structure, which differs from that of the C library
  return read_memory(address, &action, sizeof action) == sizeof action &&
         action.handler > kIgnored && (action.flags & SA_RESTART) == 0;
}

std::optional<std::uint64_t> TracedThread::read_offset(std::uint64_t address) const {
  std::uint64_t offset = 0;
  if (address == 0 || read_memory(address, &offset, sizeof offset) != sizeof offset) {
    return std::nullopt;
  }
  return offset;
}

std::optional<FileWrite> TracedThread::write_of(const FileCall& call, std::uint64_t size) const {
  const std::optional<OpenFile> open = open_file(call.file);
  if (!open || (open->flags & O_ACCMODE) == O_RDONLY) return std::nullopt;
  const std::optional<std::uint64_t> given =
      call.offset ? call.offset : read_offset(call.offset_address);
  if (given.value_or(0) > INT64_MAX) return std::nullopt;
  FileWrite write{.place = given ? FileWrite::Place::kGiven : FileWrite::Place::kPosition,
                  .offset = given.value_or(open->position),
                  .length = call.length,
                  .is_direct = (open->flags & O_DIRECT) != 0};
  if ((call.flags & RWF_APPEND) != 0 ||
      ((open->flags & O_APPEND) != 0 && (call.flags & kWriteFlagNoAppend) == 0)) {
    write.place = FileWrite::Place::kEnd;
    write.offset = size;
  }
  if ((open->flags & O_DSYNC) != 0 || (call.flags & RWF_DSYNC) != 0) write.sync = SyncKind::kData;
  if ((open->flags & O_SYNC) == O_SYNC || (call.flags & RWF_SYNC) != 0) write.sync = SyncKind::kAll;
  if (call.source) {
    read_source(call, write);
  } else {
    read_buffers(call, write);
  }
  if (write.length == 0) return std::nullopt;
  return write;
}

bool TracedThread::write_part(const FileCall& call, FileWrite write, std::uint64_t bytes) const {
  if (call.source || write.is_direct) return false;
  write.sync = SyncKind::kData;  // so that its bytes are copied
  read_buffers(call, write);
  if (write.bytes.size() <= bytes) return false;
  if (write.place == FileWrite::Place::kGiven) {
    const FileDescriptor own(::open(path_of(call.file).c_str(), O_WRONLY | O_CLOEXEC));
    return std::cmp_equal(
        ::pwrite(own.get(), write.bytes.data(), bytes, static_cast<off_t>(write.offset)), bytes);
  }
  if ((call.flags & (RWF_APPEND | kWriteFlagNoAppend)) != 0) return false;
  // This needs the thread's own open file. Its position moves, but for a pwrite under O_APPEND.
  const FileDescriptor shared = share(call.file);
  return std::cmp_equal(call.offset ? ::pwrite(shared.get(), write.bytes.data(), bytes, 0)
                                    : ::write(shared.get(), write.bytes.data(), bytes),
                        bytes);
}

bool TracedThread::read_part(const FileCall& call, std::uint64_t offset,
                             std::uint64_t bytes) const {
  if (bytes > kCopiedWriteBytesMax) return false;
  const FileDescriptor shared = share(call.file);
  std::string data(bytes, '\0');
  return std::cmp_equal(::pread(shared.get(), data.data(), bytes, static_cast<off_t>(offset)),
                        bytes) &&
         write_memory(call.address, data.data(), bytes) &&
         (call.offset || ::lseek(shared.get(), static_cast<off_t>(bytes), SEEK_CUR) >= 0);
}

FileDescriptor TracedThread::share(int file) const {
  const std::optional<Process> owner = process();
  if (!owner) return {};
  const FileDescriptor handle(static_cast<int>(::syscall(SYS_pidfd_open, owner->id, 0)));
  return FileDescriptor(static_cast<int>(::syscall(SYS_pidfd_getfd, handle.get(), file, 0)));
}

void TracedThread::read_buffers(const FileCall& call, FileWrite& write) const {
  struct Buffer {  // an iovec
    std::uint64_t address = 0;
    std::uint64_t length = 0;
  };
  std::vector<Buffer> buffers{{call.address, call.length}};
  if (call.buffers) {
    if (*call.buffers > IOV_MAX) return;
    buffers.assign(*call.buffers, {});
    const std::size_t size = buffers.size() * sizeof(Buffer);
    if (read_memory(call.address, buffers.data(), size) != size) return;
  }
  write.length = 0;
  for (const Buffer& buffer : buffers)
    write.length += std::min<std::uint64_t>(buffer.length, INT_MAX);
  if (write.sync == SyncKind::kNone || write.length > kCopiedWriteBytesMax) return;
  std::string bytes(write.length, '\0');
  char* into = bytes.data();
  for (const Buffer& buffer : buffers) {
    if (read_memory(buffer.address, into, buffer.length) != buffer.length) return;
    into += buffer.length;
  }
  write.bytes = std::move(bytes);
}

void TracedThread::read_source(const FileCall& call, FileWrite& write) const {
  const std::string path = path_of(*call.source);
  const std::optional<OpenFile> open = open_file(*call.source);
  struct stat status {};
  if (!open || ::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) {
    // Reading a pipe would empty it. A device may give any number of bytes.
    if (!S_ISCHR(status.st_mode) && !S_ISBLK(status.st_mode)) {
      write.length = std::min(write.length, kPipeBytesMax);
    }
    return;
  }
  const std::uint64_t from = read_offset(call.address).value_or(open->position);
  const auto size = static_cast<std::uint64_t>(status.st_size);
  // A file of /proc has content and no size.
  if (size > 0) write.length = std::min(write.length, size - std::min(size, from));
  if (write.sync == SyncKind::kNone || size == 0 || write.length > kCopiedWriteBytesMax) return;
  const FileDescriptor source(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string bytes(write.length, '\0');
  const ssize_t got = ::pread(source.get(), bytes.data(), bytes.size(), static_cast<off_t>(from));
  if (std::cmp_equal(got, bytes.size())) write.bytes = std::move(bytes);
}

// Linux syncs area by area. It goes on past unmapped memory and then reports ENOMEM, and with
// MS_INVALIDATE it stops at a locked area with EBUSY.
std::optional<TracedThread::MappingSync> TracedThread::mapping_sync_of(const FileCall& call) const {
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::uint64_t begin = call.address;
  const std::uint64_t end = begin + (call.length + page - 1) / page * page;
  MappingSync sync;
  if ((call.flags & ~MS_INVALIDATE) != MS_SYNC || begin % page != 0 || end <= begin) return sync;
  const bool invalidates = (call.flags & MS_INVALIDATE) != 0;
  const auto is_unclear = [invalidates](const MemoryArea& area) {
    return invalidates || (area.is_shared && !area.is_writable);
  };
  auto areas = memory_areas(proc_ + "/maps", begin, end);
  if (areas && std::ranges::any_of(*areas, is_unclear)) {
    areas = memory_areas(proc_ + "/smaps", begin, end);
  }
  if (!areas) return std::nullopt;
  std::uint64_t covered = 0;
  for (MemoryArea& area : *areas) {
    if (invalidates && area.is_locked) break;
    if (!area.is_shared || !area.file.name.starts_with('/')) continue;
    const std::uint64_t first = std::max(area.low, begin);
    area.file.path = proc_ + "/root" + area.file.name;
    area.file.offset += first - area.low;
    area.file.length = std::min(area.high, end) - first;
    covered += area.file.length;
    sync.ranges.push_back(std::move(area.file));
  }
  sync.is_whole = covered == end - begin;
  return sync;
}

}  // namespace causalcheck
