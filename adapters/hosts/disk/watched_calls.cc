#include "adapters/hosts/disk/watched_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

namespace causalcheck {
namespace {

/// Whether both paths may be on one file system although their device numbers differ, as they do in
/// the subvolumes of btrfs and the layers of overlayfs.
bool may_share_file_system(const std::string& one, const std::string& other) {
  struct statfs first {};
  struct statfs second {};
  return ::statfs(one.c_str(), &first) == 0 && ::statfs(other.c_str(), &second) == 0 &&
         first.f_type == second.f_type &&
         (first.f_type == BTRFS_SUPER_MAGIC || first.f_type == OVERLAYFS_SUPER_MAGIC);
}

std::optional<WatchedCalls::HeldWrite> held_write_of(const std::string& path,
                                                     const FileWrite& write) {
  const int appends = write.place == FileWrite::Place::kEnd ? O_APPEND : 0;
  FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC | appends));
  if (!file.is_open()) return std::nullopt;
  return WatchedCalls::HeldWrite{std::move(file), write};
}

bool is_sync(FileCall::Kind kind) {
  return kind >= FileCall::Kind::kSync && kind <= FileCall::Kind::kSyncEverything;
}

}  // namespace

WatchedCalls::WatchedCalls(std::string folder, std::string hidden)
    : path(std::move(folder)), hidden_prefix(std::move(hidden)) {
  std::error_code ignored;
  real_path = std::filesystem::weakly_canonical(path, ignored);
  disk = std::make_unique<DiskModel>(path, hidden_prefix);
  watch_reads(false);
}

void WatchedCalls::watch_reads(bool watches) {
  std::unique_ptr<FileCallListener>& wanted = watches ? with_reads_ : without_reads_;
  if (wanted == nullptr && why_unwatched.empty()) {
    auto started = FileCallListener::start(
        [this, watches](const FileCall& call) { return on_call(call, watches); }, watches);
    if (started.has_error()) why_unwatched = started.error().text;
    if (started.has_value()) wanted = *std::move(started);
  }
  listener = wanted.get();
}

Result<void> WatchedCalls::end_processes() {
  if (has_unwatched) processes.search(path);
  if (const Result<void> ended = processes.end(); ended.has_error()) return ended;
  is_frozen = has_unwatched = writes_synchronously = has_failed_call = false;
  errors.heal();
  const std::optional<HeldWrite> held = std::exchange(held_write, std::nullopt);
  if (held && disk &&
      ::pwrite(held->file.get(), held->write.bytes.data(), held->write.bytes.size(),
               static_cast<off_t>(held->write.offset)) < 0) {
    disk->note_blind_spot("an interrupted write could not be made: " +
                          std::generic_category().message(errno));
  }
  return {};
}

void WatchedCalls::start_over() {
  if (unseen.empty() && disk) unseen = disk->blind_spot();
  disk = std::make_unique<DiskModel>(path, hidden_prefix);
}

// The interrupted call is not known. It may have been a sync whose result the store ignores, so
// all that was written before it counts as durable.
void WatchedCalls::note_interruption() {
  was_interrupted = true;
  if (!disk) return;
  disk->catch_up(0);
  disk->sync_everything();
}

WatchedCalls::Reply WatchedCalls::on_call(const FileCall& call, bool watches_reads) {
  const std::lock_guard lock(mutex);
  // Killing a thread ends its wait too.
  if (call.follows_interruption && !is_frozen && processes.can_be_interrupted()) {
    note_interruption();
  }
  if (const std::optional<Reply> reply = boot.on_call(call)) return *reply;
  if (call.kind == Kind::kDescribeFileSystem || call.kind == Kind::kGetIpcObject ||
      (call.opens_to_read() && !watches_reads)) {
    return Reply::run();
  }
  if (!disk && call.kind != Kind::kSignalHandler && call.kind != Kind::kAsyncSetup) {
    if (!is_sync(call.kind)) return Reply::run();
    processes.remember(call.thread);
    return Reply::returning(0);
  }
  switch (call.kind) {
    case Kind::kSignalHandler:
      processes.note_handler(call);
      return Reply::run();
    case Kind::kUnknown:
      disk->note_blind_spot("the store makes system calls of another architecture");
      return Reply::run();
    case Kind::kAsyncSetup:
      has_refused_async_io = has_refused_async_io || refuses_async_io;
      if (refuses_async_io) return Reply::returning(-ENOSYS);
      if (disk) disk->note_blind_spot("the store uses io_uring or kernel AIO");
      return Reply::run();
    case Kind::kSyncEverything:
      return sync_everything(call);
    case Kind::kSyncMapping:
      return on_mapping(call);
    default:
      return call.paths.empty() ? on_descriptor(call) : on_path(call);
  }
}

WatchedCalls::Reply WatchedCalls::on_path(const FileCall& call) {
  disk->catch_up(call.thread);
  const bool changes = call.kind != Kind::kOpen || (call.flags & (O_CREAT | O_TRUNC)) != 0;
  std::vector<DiskModel::Place> places;
  for (const FileCall::Path& given : call.paths) {
    const std::optional<std::string> reached = TracedThread(call.thread).path_of(given);
    if (!reached) {  // it may be in the folder
      if (changes) disk->expect_change(call.thread);
      return Reply::run();
    }
    std::filesystem::path whole(*reached);
    if (!whole.has_filename()) whole = whole.parent_path();
    struct stat parent {};
    if (::stat(whole.parent_path().c_str(), &parent) != 0) continue;
    if (DiskModel::NodePointer directory = disk->find(parent)) {
      places.emplace_back(std::move(directory), whole.filename().string());
    }
  }
  if (places.empty()) return Reply::run();
  const std::string& name = places.front().second;
  processes.remember(call.thread);
  if (changes && !admit(call, name)) return Reply::hold();
  if (const auto hit = errors.hit_of(call)) return fail(call, name, *hit);
  if (changes) disk->expect_change(call.thread, places);
  return Reply::run();
}

WatchedCalls::Reply WatchedCalls::on_descriptor(const FileCall& call) {
  const TracedThread thread(call.thread);
  const std::string reached = thread.path_of(call.file);
  struct stat status {};
  if (::stat(reached.c_str(), &status) != 0) {
    if (errno == EACCES || errno == EPERM) cannot_inspect();
    return Reply::run();
  }
  if (call.kind == Kind::kSyncFileSystem) {
    const bool is_ours = status.st_dev == disk->device() || may_share_file_system(reached, path);
    return is_ours && can_sync(call) ? sync_everything(call) : Reply::run();
  }
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return Reply::run();
  disk->catch_up(call.thread);
  const DiskModel::NodePointer node = disk->find(status);
  switch (call.kind) {
    case Kind::kWrite:
      return on_write(call, node, static_cast<std::uint64_t>(status.st_size));
    case Kind::kSync:
    case Kind::kSyncData:
      return on_sync(call, node, S_ISREG(status.st_mode));
    case Kind::kRead:
      if (const auto hit = node == nullptr ? std::nullopt : errors.hit_of(call)) {
        return fail_read(call, DiskModel::name_of(*node),
                         static_cast<std::uint64_t>(status.st_size), *hit);
      }
      return Reply::run();
    case Kind::kMapShared:
      disk->expect_mapping(status);
      return Reply::run();
    case Kind::kLock:
      if (node != nullptr) processes.remember(call.thread);
      return Reply::run();
    default:
      return node == nullptr ? Reply::run() : on_resize(call, node);
  }
}

WatchedCalls::Reply WatchedCalls::on_resize(const FileCall& call,
                                            const DiskModel::NodePointer& file) {
  if (!admit(call, DiskModel::name_of(*file))) return Reply::hold();
  if (const auto hit = errors.hit_of(call)) return fail(call, DiskModel::name_of(*file), *hit);
  if (call.kind == Kind::kAllocate) {
    const bool clears = (call.flags & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0;
    disk->expect_allocation(call.thread, file, call.offset.value_or(0), call.length, clears);
  } else {
    disk->expect_size(call.thread, file, call.length);
  }
  return Reply::run();
}

// In these, `node` is null for a file outside the folder.

WatchedCalls::Reply WatchedCalls::on_write(const FileCall& call, DiskModel::NodePointer node,
                                           std::uint64_t size) {
  std::optional<FileWrite> write = TracedThread(call.thread).write_of(call, size);
  if (node != nullptr) {
    ++writes;
    disk->expect_growth(node);
    const bool can_tear = write && !write->bytes.empty() && !disk->is_being_written(*node);
    writes_synchronously = writes_synchronously || can_tear;
    std::optional<DiskModel::Tearable> tearable;
    if (can_tear) tearable.emplace(DiskModel::Tearable{*node, *write});
    if (!admit(call, DiskModel::name_of(*node), tearable ? &*tearable : nullptr))
      return Reply::hold();
    if (const auto hit = write ? errors.hit_of(call) : std::nullopt) {
      return fail_write(call, node, size, *std::move(write), *hit);
    }
  } else if (write && write->sync != SyncKind::kNone) {
    node = follow_outsider(call);
  }
  if (node != nullptr && write) disk->expect_write(call.thread, node, *std::move(write));
  return Reply::run();
}

WatchedCalls::Reply WatchedCalls::on_sync(const FileCall& call, const DiskModel::NodePointer& node,
                                          bool is_regular) {
  const SyncKind kind = call.kind == Kind::kSync ? SyncKind::kAll : SyncKind::kData;
  if (!can_sync(call)) return Reply::run();
  if (node == nullptr) {
    const DiskModel::NodePointer outsider = is_regular ? follow_outsider(call) : nullptr;
    if (outsider != nullptr) disk->sync(*outsider, kind);
    return Reply::run();
  }
  if (!admit(call, DiskModel::name_of(*node))) return Reply::hold();
  if (const auto hit = errors.hit_of(call)) {
    const bool has_dropped = hit->drops_unsynced && is_regular && disk->drop_unsynced(*node);
    return fail(call, DiskModel::name_of(*node), *hit, has_dropped);
  }
  disk->sync(*node, kind);
  return Reply::returning(0);
}

WatchedCalls::Reply WatchedCalls::fail(const FileCall& call, const std::string& name,
                                       const IoErrors::Hit& hit, bool has_dropped) {
  has_failed_call = true;
  errors.note_failed(call, name, hit.number, has_dropped);
  return Reply::returning(-hit.number);
}

// If a signal could take the reply away, the thread would write the first part twice.
WatchedCalls::Reply WatchedCalls::fail_write(const FileCall& call,
                                             const DiskModel::NodePointer& node, std::uint64_t size,
                                             FileWrite write, const IoErrors::Hit& hit) {
  const std::string& name = DiskModel::name_of(*node);
  if (hit.short_by == 0 || write.length < 2 || !listener->are_replies_certain()) {
    return fail(call, name, hit);
  }
  // A limit on the size can end a write at any new byte. Over old ones, Linux writes whole pages.
  std::uint64_t end = write.offset + 1 + (hit.short_by - 1) % (write.length - 1);
  if (end < size) end -= end % FileImage::kBlockBytes;
  const std::uint64_t bytes = end - std::min(end, write.offset);
  if (bytes == 0 || !TracedThread(call.thread).write_part(call, write, bytes))
    return fail(call, name, hit);
  has_failed_call = true;
  errors.note_short(call, name, bytes, write.length);
  write.length = bytes;
  if (!write.bytes.empty()) write.bytes.resize(bytes);
  disk->expect_write(call.thread, node, std::move(write));
  return Reply::returning(static_cast<std::int64_t>(bytes));
}

// Linux returns the pages in front of the first one that it cannot read.
WatchedCalls::Reply WatchedCalls::fail_read(const FileCall& call, const std::string& name,
                                            std::uint64_t size, const IoErrors::Hit& hit) {
  const TracedThread thread(call.thread);
  const auto open = thread.open_file(call.file);
  if (hit.short_by == 0 || !open || (open->flags & O_DIRECT) != 0 ||
      !listener->are_replies_certain()) {
    return fail(call, name, hit);
  }
  const std::uint64_t offset = call.offset.value_or(open->position);
  const std::uint64_t wanted = std::min(call.length, size - std::min(size, offset));
  const std::uint64_t first = FileImage::kBlockBytes - offset % FileImage::kBlockBytes;
  if (wanted <= first) return fail(call, name, hit);
  const std::uint64_t boundaries = (wanted - first - 1) / FileImage::kBlockBytes + 1;
  const std::uint64_t bytes = first + (hit.short_by - 1) % boundaries * FileImage::kBlockBytes;
  if (!thread.read_part(call, offset, bytes)) return fail(call, name, hit);
  has_failed_call = true;
  errors.note_short(call, name, bytes, wanted);
  return Reply::returning(static_cast<std::int64_t>(bytes));
}

WatchedCalls::Reply WatchedCalls::sync_everything(const FileCall& call) {
  disk->catch_up(call.thread);
  if (!admit(call, "everything")) return Reply::hold();
  disk->sync_everything();
  return Reply::returning(0);
}

/// Linux refuses to sync a descriptor that was opened with O_PATH.
bool WatchedCalls::can_sync(const FileCall& call) {
  const auto open = TracedThread(call.thread).open_file(call.file);
  return open && (open->flags & O_PATH) == 0;
}

DiskModel::NodePointer WatchedCalls::follow_outsider(const FileCall& call) {
  const std::string reached = TracedThread(call.thread).path_of(call.file);
  std::error_code ignored;
  return disk->follow_outsider(call.thread, reached,
                               std::filesystem::read_symlink(reached, ignored));
}

WatchedCalls::Reply WatchedCalls::on_mapping(const FileCall& call) {
  disk->catch_up(call.thread);
  const auto sync = TracedThread(call.thread).mapping_sync_of(call);
  if (!sync) {
    if (errno == EACCES || errno == EPERM) cannot_inspect();
    return Reply::run();
  }
  bool all_inside = true;
  for (const TracedThread::MappedRange& range : sync->ranges) {
    // On btrfs and overlayfs a mapping shows another device than stat does.
    const bool began_inside = range.name.starts_with(real_path + '/');
    DiskModel::NodePointer node = disk->find(range.device, range.inode);
    if (node == nullptr && began_inside) node = disk->find(std::nullopt, range.inode);
    if (node == nullptr) node = open_mapped(call.thread, range, began_inside);
    const bool is_inside = node != nullptr && DiskModel::was_named(*node);
    all_inside = all_inside && is_inside;
    if (is_inside && !admit(call, DiskModel::name_of(*node))) return Reply::hold();
    if (const auto hit = is_inside ? errors.hit_of(call) : std::nullopt) {
      return fail(call, DiskModel::name_of(*node), *hit);
    }
    if (node != nullptr) disk->sync_range(*node, range.offset, range.length, SyncKind::kData);
  }
  return sync->is_whole && all_inside ? Reply::returning(0) : Reply::run();
}

/// Reaches a mapped file by its name. One without a name can still get one through a descriptor.
DiskModel::NodePointer WatchedCalls::open_mapped(pid_t thread,
                                                 const TracedThread::MappedRange& range,
                                                 bool began_inside) {
  struct stat status {};
  if (::stat(range.path.c_str(), &status) == 0 && S_ISREG(status.st_mode)) {
    const DiskModel::NodePointer node = disk->find(status);
    return node != nullptr ? node : disk->follow_outsider(thread, range.path, range.name);
  }
  if (range.device != disk->device() && !began_inside) return nullptr;
  for (const std::string& open : TracedThread(thread).open_paths()) {
    if (::stat(open.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) continue;
    if (status.st_ino != range.inode) continue;
    if (status.st_dev == range.device || may_share_file_system(open, path)) {
      return disk->follow_outsider(thread, open, range.name);
    }
  }
  return nullptr;
}

void WatchedCalls::cannot_inspect() {
  disk->note_blind_spot("the open files of the store's process may not be inspected");
}

/// Counts a call that changes or syncs the folder. False if it is not to run.
bool WatchedCalls::admit(const FileCall& call, const std::string& target,
                         const DiskModel::Tearable* tearable) {
  processes.remember(call.thread);
  ++calls;
  if (is_frozen) return false;
  const auto text = [&] {
    return fmt::format("{} {} {}", call.name, call.kind == Kind::kRename ? "to" : "of", target);
  };
  if (observer) observer(*disk, text(), tearable);
  const bool tears = tearable != nullptr && (awaits_synchronous_write || (point && point->tears));
  if (!(tears && awaits_synchronous_write) && !reaches_point(call, tears ? 2 : 1)) return true;
  if (tears)
    held_write = held_write_of(TracedThread(call.thread).path_of(call.file), tearable->write);
  is_frozen = true;
  if (std::exchange(point, std::nullopt)) {
    held_call = (held_write ? "during " : "before ") + text();
    killing = std::async(std::launch::async, kill);
  }
  killed.notify_all();
  return false;
}

bool WatchedCalls::reaches_point(const FileCall& call, std::uint32_t counts_as) {
  if (!point) return false;
  if (call.kind == Kind::kRename || call.kind == Kind::kRemove) point->from_rename = false;
  if (point->from_rename) return false;
  if (point->calls < counts_as) return true;
  point->calls -= counts_as;
  return false;
}

}  // namespace causalcheck
