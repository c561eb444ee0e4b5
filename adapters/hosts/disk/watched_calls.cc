#include "adapters/hosts/disk/watched_calls.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "adapters/hosts/disk/call_modes.h"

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

/// libuv, which is part of Node.js, asks for an io_uring with each event loop. It puts only calls
/// of epoll_ctl there, and works as well without it.
bool is_ring_of_event_loop(const FileCall& call) {
  constexpr std::uint32_t kEntries = 256;
  if (static_cast<std::uint32_t>(call.length) != kEntries) return false;
  const std::string caller = TracedThread(call.thread).caller_of_syscall();
  return caller == "node" || caller.starts_with("libuv.so");
}

}  // namespace

WatchedCalls::WatchedCalls(std::string folder, std::string hidden,
                           std::shared_ptr<OutsideFiles> guard)
    : path(std::move(folder)), hidden_prefix(std::move(hidden)), outside_(std::move(guard)) {
  std::error_code ignored;
  real_path = std::filesystem::weakly_canonical(path, ignored);
  disk = std::make_unique<DiskModel>(path, hidden_prefix);
  listen_to(ReportedCalls::kAllButReads);
}

void WatchedCalls::listen_to(ReportedCalls reported) {
  std::unique_ptr<FileCallListener>& wanted = listeners_[reported];
  if (wanted == nullptr && why_unwatched.empty()) {
    auto started = FileCallListener::start(
        [this, reported](const FileCall& call) { return on_call(call, reported); }, reported);
    if (started.has_error()) why_unwatched = started.error().text;
    if (started.has_value()) wanted = *std::move(started);
  }
  const std::lock_guard lock(mutex);
  listener = wanted.get();
}

Result<void> WatchedCalls::end_processes() {
  if (has_unwatched) processes.search(path);
  if (const Result<void> ended = processes.end(); ended.has_error()) return ended;
  is_frozen = has_unwatched = writes_synchronously = has_failed_call = false;
  slow_calls = 0;
  errors.heal();
  write_backs_ = {};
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

void WatchedCalls::find_withdrawn_calls(std::unique_lock<std::mutex>& lock) const {
  if (is_frozen || listener == nullptr || !processes.can_be_interrupted()) return;
  FileCallListener* const current = listener;
  lock.unlock();
  current->probe();
  lock.lock();
}

// Any signal withdraws a call, but only a handler makes it fail. After a stop it starts again, and
// a thread that is killed, by us or by the exit of its process, never returns.
void WatchedCalls::note_withdrawn_call() {
  constexpr std::chrono::milliseconds kExitWait{500};
  if (own_signals > 0) has_stopped_calls = true;
  if (own_signals > 0 || is_frozen || !processes.can_be_interrupted()) return;
  // A store may also exit because of an interruption, so only an exit that we have caused counts.
  const bool may_exit = has_failed_call || was_asked_to_exit;
  if (may_exit && !was_interrupted && processes.await_exit_of_interruptible(kExitWait)) return;
  note_interruption();
}

// The disk is not modelled, but a signal can interrupt these calls too.
void WatchedCalls::note_unwatched_call(const FileCall& call) {
  if (call.kind == Kind::kSignalHandler) return processes.note_handler(call);
  if (call.paths.empty() || call.opens_to_read()) return;
  const std::optional<std::string> given = TracedThread(call.thread).text_at(call.paths[0].address);
  if (given && given->starts_with(path + '/')) processes.remember(call.thread);
}

WatchedCalls::Reply WatchedCalls::on_call(const FileCall& call, ReportedCalls reported) {
  const std::lock_guard lock(mutex);
  if (call.follows_withdrawal) note_withdrawn_call();
  if (const auto refusal = outside_ ? outside_->refusal_of(call) : std::nullopt) return *refusal;
  if (reported == ReportedCalls::kOfPaths) {
    note_unwatched_call(call);
    return Reply::run();
  }
  if (const std::optional<Reply> reply = boot.on_call(call)) return *reply;
  if (call.kind == Kind::kDescribeFileSystem || call.kind == Kind::kGetIpcObject ||
      (call.opens_to_read() && reported != ReportedCalls::kAll)) {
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
      if (is_ring_of_event_loop(call)) return Reply::returning(-ENOSYS);
      has_refused_async_io = has_refused_async_io || refuses_async_io;
      if (refuses_async_io) return Reply::returning(-ENOSYS);
      if (disk) disk->note_blind_spot("the store uses io_uring or kernel AIO");
      return Reply::run();
    case Kind::kSyncEverything:
      return sync_everything(call);
    case Kind::kSyncMapping:
      return delays(call) ? Reply::after(delay) : on_mapping(call);
    default:
      return call.paths.empty() ? on_descriptor(call) : on_path(call);
  }
}

WatchedCalls::Reply WatchedCalls::on_path(const FileCall& call) {
  disk->catch_up(call.thread);
  const bool changes = call.kind != Kind::kOpen || (call.flags & (O_CREAT | O_TRUNC)) != 0;
  const bool truncates =
      call.kind == Kind::kTruncatePath || (call.kind == Kind::kOpen && (call.flags & O_TRUNC) != 0);
  DiskModel::NodePointer resized;
  std::vector<DiskModel::Place> places;
  for (const FileCall::Path& given : call.paths) {
    const std::optional<std::string> reached = TracedThread(call.thread).path_of(given);
    if (!reached) {  // it may be in the folder
      if (changes) disk->expect_change(call.thread);
      return Reply::run();
    }
    if (struct stat status{}; truncates && ::stat(reached->c_str(), &status) == 0) {
      resized = S_ISREG(status.st_mode) ? disk->find(status) : nullptr;
    }
    std::filesystem::path whole(*reached);
    if (!whole.has_filename()) whole = whole.parent_path();
    struct stat parent {};
    if (::stat(whole.parent_path().c_str(), &parent) != 0) continue;
    if (DiskModel::NodePointer directory = disk->find(parent)) {
      places.emplace_back(std::move(directory), whole.filename().string());
    }
  }
  if (places.empty()) {
    // A link outside the folder, or one in /proc, may lead to a file in it.
    if (resized != nullptr) disk->expect_size(call.thread, resized, call.length);
    return Reply::run();
  }
  const std::string& name = places.front().second;
  processes.remember(call.thread);
  if (changes && !admit(call, name)) return Reply::hold();
  if (const auto hit = errors.hit_of(call, name)) return fail(call, name, *hit);
  if (changes) disk->expect_change(call.thread, places);
  if (resized != nullptr && call.length > 0) disk->expect_size(call.thread, resized, call.length);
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
    return is_ours && thread.can_sync(call.file) ? sync_everything(call) : Reply::run();
  }
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return Reply::run();
  disk->catch_up(call.thread);
  const DiskModel::NodePointer node = disk->find(status);
  if (node != nullptr && (call.kind == Kind::kWrite || is_sync(call.kind)) && delays(call))
    return Reply::after(delay);
  const auto size = static_cast<std::uint64_t>(status.st_size);
  switch (call.kind) {
    case Kind::kWrite:
      return on_write(call, node, status);
    case Kind::kSync:
    case Kind::kSyncData:
      return on_sync(call, node, status);
    case Kind::kAwaitWriteBack:
      if (node == nullptr) return Reply::run();
      return report_write_back(call, DiskModel::name_of(*node)).value_or(Reply::run());
    case Kind::kControl:
      if (node != nullptr) on_control(call, node, S_ISREG(status.st_mode));
      return Reply::run();
    case Kind::kRead:
      if (node == nullptr) return Reply::run();
      if (const auto hit = errors.hit_of(call, DiskModel::name_of(*node)))
        return fail_read(call, DiskModel::name_of(*node), size, *hit);
      return Reply::run();
    case Kind::kMapShared: {
      const auto open = thread.open_file(call.file);
      disk->expect_mapping(status, !open || (open->flags & O_ACCMODE) != O_RDONLY);
      return Reply::run();
    }
    case Kind::kLock:
      if (node != nullptr) processes.remember(call.thread);
      return Reply::run();
    default:
      if (node != nullptr) return on_resize(call, node, size);
      disk->expect_outside(status, size);
      return Reply::run();
  }
}

WatchedCalls::Reply WatchedCalls::on_resize(const FileCall& call,
                                            const DiskModel::NodePointer& file,
                                            std::uint64_t size) {
  const std::string& name = DiskModel::name_of(*file);
  if (!admit(call, name)) return Reply::hold();
  if (const auto hit = errors.hit_of(call, name)) return fail(call, name, *hit);
  const std::uint64_t offset = call.offset.value_or(0);
  const auto has_flag = [&call](int flag) { return (call.flags & flag) != 0; };
  if (call.kind == Kind::kResize) {
    disk->expect_size(call.thread, file, call.length);
  } else if (const CallMode mode = mode_of(call); mode == CallMode::kUnknown) {
    disk->expect_unknown(call.thread, file, mode_text(call));
  } else if (mode == CallMode::kShifts) {
    disk->expect_shift(call.thread, file,
                       has_flag(FALLOC_FL_INSERT_RANGE) ? size + call.length : size - call.length);
  } else {
    disk->expect_allocation(
        call.thread, file,
        has_flag(FALLOC_FL_KEEP_SIZE) ? size : std::max(size, offset + call.length));
    if (mode == CallMode::kRewrites) disk->expect_rewrite(call.thread, file, offset, call.length);
  }
  return Reply::run();
}

// A KillPoint does not count it, since that would move the cuts of saved plans.
void WatchedCalls::on_control(const FileCall& call, const DiskModel::NodePointer& node,
                              bool is_regular) {
  const CallMode mode = mode_of(call);
  if (mode == CallMode::kChangesDurability) {
    disk->note_blind_spot(
        fmt::format("the store changes when {} is durable by {}, which the model of the disk lacks",
                    DiskModel::name_of(*node), mode_text(call)));
  }
  if (!is_regular) return;  // a scan finds what it does to names
  if (mode == CallMode::kRewrites) disk->expect_rewrite(call.thread, node, 0, FileImage::kToTheEnd);
  if (mode == CallMode::kUnknown) disk->expect_unknown(call.thread, node, mode_text(call));
}

// In these, `node` is null for a file outside the folder.

WatchedCalls::Reply WatchedCalls::on_write(const FileCall& call, DiskModel::NodePointer node,
                                           const struct stat& status) {
  const auto size = static_cast<std::uint64_t>(status.st_size);
  std::optional<FileWrite> write = TracedThread(call.thread).write_of(call, size);
  const bool syncs = write && write->sync != SyncKind::kNone;
  if (node != nullptr) {
    ++writes;
    disk->expect_growth(call.thread, node);
    const bool is_known = mode_of(call) == CallMode::kPlain;  // or else it may be atomic
    const bool can_tear =
        write && is_known && !write->bytes.empty() && !disk->is_being_written(*node);
    writes_synchronously = writes_synchronously || can_tear;
    std::optional<DiskModel::Tearable> tearable;
    if (can_tear) tearable.emplace(DiskModel::Tearable{*node, *write});
    const std::string& name = DiskModel::name_of(*node);
    if (!admit(call, name, tearable ? &*tearable : nullptr)) return Reply::hold();
    if (const auto hit = write ? errors.hit_of(call, name) : std::nullopt) {
      return is_known ? fail_write(call, node, size, *std::move(write), *hit)
                      : fail(call, name, *hit);
    }
    if (const auto failed = syncs ? report_write_back(call, name) : std::nullopt) return *failed;
    if (!is_known) disk->expect_unknown(call.thread, node, mode_text(call));
  } else if (write) {
    disk->expect_outside(status, write->offset);
    if (syncs) node = follow_outsider(call);
  }
  if (node != nullptr && write) disk->expect_write(call.thread, node, *std::move(write));
  return Reply::run();
}

WatchedCalls::Reply WatchedCalls::on_sync(const FileCall& call, const DiskModel::NodePointer& node,
                                          const struct stat& status) {
  const SyncKind kind = call.kind == Kind::kSync ? SyncKind::kAll : SyncKind::kData;
  if (!TracedThread(call.thread).can_sync(call.file)) return Reply::run();
  if (node == nullptr) {
    const auto outsider = S_ISREG(status.st_mode) ? follow_outsider(call) : nullptr;
    if (outsider != nullptr) disk->sync(*outsider, kind);
    return Reply::run();
  }
  const std::string& name = DiskModel::name_of(*node);
  if (!admit(call, name)) return Reply::hold();
  if (const auto hit = errors.hit_of(call, name)) {
    // Without a drop it was the flush that failed, which only this call reports.
    bool has_dropped = false;
    if (hit->drops_unsynced && S_ISREG(status.st_mode)) {
      processes.search(path);  // for those that have only inherited the file
      has_dropped = write_backs_.fail(call, status, hit->number, processes.ids(),
                                      [&] { return disk->drop_unsynced(*node); });
    }
    static_cast<void>(write_backs_.take(call));  // one error stands for all before it
    return fail(call, name, *hit, has_dropped);
  }
  if (const std::optional<Reply> failed = report_write_back(call, name)) return *failed;
  disk->sync(*node, kind);
  return Reply::returning(0);
}

std::optional<WatchedCalls::Reply> WatchedCalls::report_write_back(const FileCall& call,
                                                                   const std::string& name) {
  const int number = write_backs_.take(call);
  if (number == 0) return std::nullopt;
  return fail(call, name, {number});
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
  if (call.kind == Kind::kSyncEverything) return Reply::returning(0);
  return report_write_back(call, "everything").value_or(Reply::returning(0));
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
    if (const auto hit =
            is_inside ? errors.hit_of(call, DiskModel::name_of(*node)) : std::nullopt) {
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
  const TracedThread traced(thread);
  for (const int file : traced.descriptors()) {
    const std::string open = traced.path_of(file);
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

bool WatchedCalls::delays(const FileCall& call) {
  if (slow_calls == 0 || call.was_delayed) return false;
  --slow_calls;
  return true;
}

/// Counts a call that changes or syncs the folder. False if it is not to run.
bool WatchedCalls::admit(const FileCall& call, const std::string& target,
                         const DiskModel::Tearable* tearable) {
  processes.remember(call.thread);
  ++calls;
  if (is_frozen) return false;
  const std::string site = sites_of_kills.note(call, target);
  const auto text = [&] { return call_name(call) + ' ' + target; };
  if (observer) observer(*disk, text(), tearable);
  const bool tears = tearable != nullptr && (awaits_synchronous_write || (point && point->tears));
  if (!(tears && awaits_synchronous_write) && !reaches_point(call, site, tears ? 2 : 1))
    return true;
  if (tears)
    held_write = held_write_of(TracedThread(call.thread).path_of(call.file), tearable->write);
  is_frozen = true;
  if (std::exchange(point, std::nullopt)) {
    held_call = (held_write ? "during " : "before ") + text();
    if (kill) killing = std::async(std::launch::async, kill);
  }
  killed.notify_all();
  return false;
}

bool WatchedCalls::reaches_point(const FileCall& call, std::string_view site,
                                 std::uint32_t counts_as) {
  if (!point || (!point->site.empty() && site != point->site)) return false;
  if (call.kind == Kind::kRename || call.kind == Kind::kRemove) point->from_rename = false;
  if (call.kind == Kind::kOpen || call.kind == Kind::kCreate || call.kind == Kind::kResize ||
      call.kind == Kind::kTruncatePath)
    point->from_creation = false;
  if (point->from_rename || point->from_creation) return false;
  if (point->calls < counts_as) return true;
  point->calls -= counts_as;
  return false;
}

}  // namespace causalcheck
