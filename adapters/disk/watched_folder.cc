#include "adapters/disk/watched_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <filesystem>
#include <future>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/disk/disk_model.h"
#include "adapters/disk/file_call_listener.h"
#include "adapters/disk/store_processes.h"
#include "adapters/disk/traced_thread.h"
#include "harness/files/file_descriptor.h"

namespace causalcheck {
namespace {

constexpr std::size_t kLossesListedMax = 8;

/// The model keeps every file of the folder open.
void raise_open_file_limit() {
  constexpr rlim_t kWanted = 65'536;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= kWanted) return;
  limit.rlim_cur = std::min(kWanted, limit.rlim_max);
  static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit));  // running out is a blind spot
}

std::string losses_text(std::vector<std::string> losses) {
  if (losses.empty()) return "nothing lost";
  if (losses.size() > kLossesListedMax) {
    const std::size_t more = losses.size() - (kLossesListedMax - 1);
    losses.resize(kLossesListedMax - 1);
    losses.push_back(fmt::format("and {} more losses", more));
  }
  return fmt::format("{}", fmt::join(losses, ", "));
}

/// Whether both paths may be on one file system although their device numbers differ, as they do in
/// the subvolumes of btrfs and the layers of overlayfs.
bool may_share_file_system(const std::string& one, const std::string& other) {
  struct statfs first {};
  struct statfs second {};
  return ::statfs(one.c_str(), &first) == 0 && ::statfs(other.c_str(), &second) == 0 &&
         first.f_type == second.f_type &&
         (first.f_type == BTRFS_SUPER_MAGIC || first.f_type == OVERLAYFS_SUPER_MAGIC);
}

}  // namespace

/// A synchronous write that was held. Its bytes have reached the page cache, and not yet the disk.
struct HeldWrite {
  FileDescriptor file{};
  FileWrite write{};

  [[nodiscard]] static std::optional<HeldWrite> of(const std::string& path,
                                                   const FileWrite& write) {
    const int appends = write.place == FileWrite::Place::kEnd ? O_APPEND : 0;
    FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC | appends));
    if (!file.is_open()) return std::nullopt;
    return HeldWrite{std::move(file), write};
  }
  [[nodiscard]] bool apply() const {
    return ::pwrite(file.get(), write.bytes.data(), write.bytes.size(),
                    static_cast<off_t>(write.offset)) >= 0;
  }
};

class WatchedFolder::Impl {
 public:
  using Reply = FileCallListener::Reply;
  using Kind = FileCall::Kind;

  Impl(std::string folder, std::string hidden)
      : path(std::move(folder)), hidden_prefix(std::move(hidden)) {
    std::error_code ignored;
    real_path = std::filesystem::weakly_canonical(path, ignored);
    disk.emplace(path, hidden_prefix);
    auto started = FileCallListener::start([this](const FileCall& call) { return on_call(call); });
    if (started.has_error()) why_unwatched = started.error().text;
    if (started.has_value()) listener = *std::move(started);
  }

  /// Kills what still uses the folder, and waits until its locks are free.
  [[nodiscard]] Result<void> end_processes() {
    if (has_unwatched) processes.search(path);
    if (const Result<void> ended = processes.end(); ended.has_error()) return ended;
    is_frozen = has_unwatched = writes_synchronously = false;
    const std::optional<HeldWrite> held = std::exchange(held_write, std::nullopt);
    if (held && !held->apply()) {
      disk->note_blind_spot("an interrupted write could not be made: " +
                            std::generic_category().message(errno));
    }
    return {};
  }

  /// Everything in the folder is durable from here on.
  void start_over() {
    if (unseen.empty()) unseen = disk->blind_spot();
    disk.emplace(path, hidden_prefix);
  }

  const std::string path;
  const std::string hidden_prefix;
  std::string real_path{};  // without symbolic links
  std::string why_unwatched{};
  mutable std::mutex mutex{};  // guards the rest, but for `listener`
  std::condition_variable killed{};
  std::optional<DiskModel> disk{};
  std::string unseen{};  // the first blind spot of earlier models
  std::optional<std::string> blind_spot{};
  bool refuses_async_io = true;
  bool has_refused_async_io = false;
  bool watches_launches = true;
  bool has_unwatched = false;  // processes
  bool was_interrupted = false;
  bool writes_synchronously = false;
  bool awaits_synchronous_write = false;
  StoreProcesses processes{};
  std::uint64_t calls = 0;
  std::optional<KillPoint> point{};
  std::function<void()> kill{};
  std::optional<std::string> held_call{};
  std::optional<HeldWrite> held_write{};
  std::future<void> killing{};
  bool is_frozen = false;
  std::unique_ptr<FileCallListener> listener{};  // ends first

 private:
  Reply on_call(const FileCall& call) {
    const std::lock_guard lock(mutex);
    // Killing a thread ends its wait too.
    if (call.follows_interruption && !is_frozen && processes.can_be_interrupted()) {
      was_interrupted = true;
    }
    switch (call.kind) {
      case Kind::kSignalHandler:
        processes.note_handler(call);
        return Reply::kRun;
      case Kind::kUnknown:
        disk->note_blind_spot("the store makes system calls of another architecture");
        return Reply::kRun;
      case Kind::kAsyncSetup:
        has_refused_async_io = has_refused_async_io || refuses_async_io;
        if (refuses_async_io) return Reply::kRefuse;
        disk->note_blind_spot("the store uses io_uring or kernel AIO");
        return Reply::kRun;
      case Kind::kSyncEverything:
        return sync_everything(call);
      case Kind::kSyncMapping:
        return on_mapping(call);
      default:
        return call.paths.empty() ? on_descriptor(call) : on_path(call);
    }
  }

  Reply on_path(const FileCall& call) {
    disk->catch_up(call.thread);
    std::optional<std::string> name;
    for (const FileCall::Path& given : call.paths) {
      const std::optional<std::string> reached = TracedThread(call.thread).path_of(given);
      if (!reached) {  // it may be in the folder
        disk->expect_change(call.thread);
        return Reply::kRun;
      }
      std::filesystem::path whole(*reached);
      if (!whole.has_filename()) whole = whole.parent_path();
      struct stat parent {};
      const bool is_inside =
          ::stat(whole.parent_path().c_str(), &parent) == 0 && disk->find(parent) != nullptr;
      if (is_inside && !name) name = whole.filename().string();
    }
    if (!name) return Reply::kRun;
    if (call.kind == Kind::kOpen && (call.flags & (O_CREAT | O_TRUNC)) == 0) {
      processes.remember(call.thread);
      return Reply::kRun;
    }
    if (!admit(call, *name)) return Reply::kHold;
    disk->expect_change(call.thread);
    return Reply::kRun;
  }

  Reply on_descriptor(const FileCall& call) {
    const TracedThread thread(call.thread);
    const std::string reached = thread.path_of(call.file);
    struct stat status {};
    if (::stat(reached.c_str(), &status) != 0) {
      if (errno == EACCES || errno == EPERM) cannot_inspect();
      return Reply::kRun;
    }
    if (call.kind == Kind::kSyncFileSystem) {
      const bool is_ours = status.st_dev == disk->device() || may_share_file_system(reached, path);
      return is_ours && can_sync(call) ? sync_everything(call) : Reply::kRun;
    }
    if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return Reply::kRun;
    disk->catch_up(call.thread);
    const DiskModel::NodePointer node = disk->find(status);
    switch (call.kind) {
      case Kind::kWrite:
        return on_write(call, node, static_cast<std::uint64_t>(status.st_size));
      case Kind::kSync:
      case Kind::kSyncData:
        return on_sync(call, node, S_ISREG(status.st_mode));
      case Kind::kLock:
        if (node != nullptr) processes.remember(call.thread);
        return Reply::kRun;
      default:
        return node == nullptr ? Reply::kRun : on_resize(call, *node);
    }
  }

  Reply on_resize(const FileCall& call, DiskModel::Node& file) {
    if (!admit(call, DiskModel::name_of(file))) return Reply::kHold;
    if (call.kind == Kind::kAllocate) {
      const bool clears = (call.flags & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0;
      disk->expect_allocation(call.thread, file, call.offset.value_or(0), call.length, clears);
    } else {
      disk->expect_size(call.thread, file, call.length);
    }
    return Reply::kRun;
  }

  // In these, `node` is null for a file outside the folder.

  Reply on_write(const FileCall& call, DiskModel::NodePointer node, std::uint64_t size) {
    std::optional<FileWrite> write = TracedThread(call.thread).write_of(call, size);
    if (node != nullptr) {
      const bool can_tear = write && !write->bytes.empty() && !disk->is_being_written(*node);
      writes_synchronously = writes_synchronously || can_tear;
      if (!admit(call, DiskModel::name_of(*node), can_tear ? &*write : nullptr))
        return Reply::kHold;
    } else if (write && write->sync != SyncKind::kNone) {
      node = follow_outsider(call);
    }
    if (node != nullptr && write) disk->expect_write(call.thread, node, *std::move(write));
    return Reply::kRun;
  }

  Reply on_sync(const FileCall& call, const DiskModel::NodePointer& node, bool is_regular) {
    const SyncKind kind = call.kind == Kind::kSync ? SyncKind::kAll : SyncKind::kData;
    if (!can_sync(call)) return Reply::kRun;
    if (node == nullptr) {
      const DiskModel::NodePointer outsider = is_regular ? follow_outsider(call) : nullptr;
      if (outsider != nullptr) disk->sync(*outsider, kind);
      return Reply::kRun;
    }
    if (!admit(call, DiskModel::name_of(*node))) return Reply::kHold;
    disk->sync(*node, kind);
    return Reply::kSucceed;
  }

  Reply sync_everything(const FileCall& call) {
    disk->catch_up(call.thread);
    if (!admit(call, "everything")) return Reply::kHold;
    disk->sync_everything();
    return Reply::kSucceed;
  }

  /// Linux refuses to sync a descriptor that was opened with O_PATH.
  static bool can_sync(const FileCall& call) {
    const auto open = TracedThread(call.thread).open_file(call.file);
    return open && (open->flags & O_PATH) == 0;
  }

  DiskModel::NodePointer follow_outsider(const FileCall& call) {
    const std::string reached = TracedThread(call.thread).path_of(call.file);
    std::error_code ignored;
    return disk->follow_outsider(call.thread, reached,
                                 std::filesystem::read_symlink(reached, ignored));
  }

  Reply on_mapping(const FileCall& call) {
    disk->catch_up(call.thread);
    const auto sync = TracedThread(call.thread).mapping_sync_of(call);
    if (!sync) {
      if (errno == EACCES || errno == EPERM) cannot_inspect();
      return Reply::kRun;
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
      if (is_inside && !admit(call, DiskModel::name_of(*node))) return Reply::kHold;
      if (node != nullptr) disk->sync_range(*node, range.offset, range.length, SyncKind::kData);
    }
    return sync->is_whole && all_inside ? Reply::kSucceed : Reply::kRun;
  }

  /// Reaches a mapped file by its name. One without a name can still get one through a descriptor.
  DiskModel::NodePointer open_mapped(pid_t thread, const TracedThread::MappedRange& range,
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

  void cannot_inspect() {
    disk->note_blind_spot("the open files of the store's process may not be inspected");
  }

  /// Counts a call that changes or syncs the folder. False if it is not to run. `tearable` is its
  /// write, if that is synchronous and its bytes and place are known.
  bool admit(const FileCall& call, const std::string& target, const FileWrite* tearable = nullptr) {
    processes.remember(call.thread);
    ++calls;
    if (is_frozen) return false;
    const bool tears = tearable != nullptr && (awaits_synchronous_write || (point && point->tears));
    if (!(tears && awaits_synchronous_write) && !reaches_point(call, tears ? 2 : 1)) return true;
    if (tears) held_write = HeldWrite::of(TracedThread(call.thread).path_of(call.file), *tearable);
    is_frozen = true;
    if (std::exchange(point, std::nullopt)) {
      held_call = fmt::format("{} {} {} {}", held_write ? "during" : "before", call.name,
                              call.kind == Kind::kRename ? "to" : "of", target);
      killing = std::async(std::launch::async, kill);
    }
    killed.notify_all();
    return false;
  }

  bool reaches_point(const FileCall& call, std::uint32_t counts_as) {
    if (!point) return false;
    if (call.kind == Kind::kRename || call.kind == Kind::kRemove) point->from_rename = false;
    if (point->from_rename) return false;
    if (point->calls < counts_as) return true;
    point->calls -= counts_as;
    return false;
  }
};

WatchedFolder::WatchedFolder(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

WatchedFolder::~WatchedFolder() {
  static_cast<void>(disarm());
  const std::lock_guard lock(impl_->mutex);
  static_cast<void>(impl_->end_processes());  // nobody is left to hear of an error
}

Result<std::unique_ptr<WatchedFolder>> WatchedFolder::make(const std::string& path,
                                                           std::string hidden_prefix) {
  if (::mkdir(path.c_str(), S_IRWXU) != 0) {
    return Error(ErrorCode::kUnavailable, fmt::format("cannot make the folder {}: {}", path,
                                                      std::generic_category().message(errno)));
  }
  raise_open_file_limit();
  return std::unique_ptr<WatchedFolder>(
      new WatchedFolder(std::make_unique<Impl>(path, std::move(hidden_prefix))));
}

const std::string& WatchedFolder::path() const { return impl_->path; }
const std::string& WatchedFolder::why_unwatched() const { return impl_->why_unwatched; }

void WatchedFolder::launch(const std::function<void()>& start) {
  if (watches_launches()) return impl_->listener->launch(start);
  start();
  const std::lock_guard lock(impl_->mutex);
  impl_->has_unwatched = true;
}

void WatchedFolder::watch_launches(bool watches) {
  const std::lock_guard lock(impl_->mutex);
  impl_->watches_launches = watches;
}

bool WatchedFolder::watches_launches() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->watches_launches && impl_->listener != nullptr;
}

void WatchedFolder::refuse_async_io(bool refuses) {
  const std::lock_guard lock(impl_->mutex);
  impl_->refuses_async_io = refuses;
}

bool WatchedFolder::has_refused_async_io() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->has_refused_async_io;
}

void WatchedFolder::aim(KillPoint point, std::function<void()> kill) {
  const std::lock_guard lock(impl_->mutex);
  impl_->point = point;
  impl_->kill = std::move(kill);
}

void WatchedFolder::await_kill(std::chrono::nanoseconds quiet, std::chrono::nanoseconds limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  std::unique_lock lock(impl_->mutex);
  while (impl_->point && std::chrono::steady_clock::now() < until) {
    const std::uint64_t before = impl_->calls;
    impl_->killed.wait_for(lock, quiet, [this] { return !impl_->point; });
    if (impl_->calls == before) return;
  }
}

std::optional<std::string> WatchedFolder::disarm() {
  std::unique_lock lock(impl_->mutex);
  impl_->point.reset();
  std::future<void> killing = std::move(impl_->killing);
  std::optional<std::string> held = std::exchange(impl_->held_call, std::nullopt);
  lock.unlock();
  if (killing.valid()) killing.get();
  return held;
}

bool WatchedFolder::hold_synchronous_write(std::chrono::nanoseconds limit) {
  std::unique_lock lock(impl_->mutex);
  if (!impl_->writes_synchronously) return false;
  impl_->awaits_synchronous_write = true;
  impl_->killed.wait_for(lock, limit, [this] { return impl_->is_frozen; });
  impl_->awaits_synchronous_write = false;
  return impl_->is_frozen;
}

Result<std::string> WatchedFolder::lose_power(const PowerCut& cut) {
  if (impl_->listener == nullptr) return Error(ErrorCode::kUnavailable, impl_->why_unwatched);
  const std::lock_guard lock(impl_->mutex);
  if (const Result<void> ended = impl_->end_processes(); ended.has_error()) return ended.error();
  std::vector<std::string> losses;
  const FolderImage left = impl_->disk->after(cut, losses);
  const std::string unseen = impl_->unseen.empty() ? impl_->disk->blind_spot() : impl_->unseen;
  if (!unseen.empty()) {
    impl_->blind_spot = "a power loss could not be simulated: " + unseen;
    impl_->start_over();
    return "not simulated: " + unseen;
  }
  if (!losses.empty()) {
    Result<void> rebuilt = empty_folder(impl_->path);
    if (rebuilt.has_value()) rebuilt = left.write_to(impl_->path);
    if (rebuilt.has_error()) return rebuilt.error();
  }
  impl_->start_over();
  return losses_text(std::move(losses));
}

Result<void> WatchedFolder::keep_everything() {
  const std::lock_guard lock(impl_->mutex);
  if (const Result<void> ended = impl_->end_processes(); ended.has_error()) return ended;
  static_cast<void>(impl_->disk->current());  // finds the blind spots
  impl_->start_over();
  return {};
}

Result<void> WatchedFolder::clear(const std::string& directory) {
  const std::lock_guard lock(impl_->mutex);
  if (const Result<void> ended = impl_->end_processes(); ended.has_error()) return ended;
  if (const Result<void> emptied = empty_folder(impl_->path); emptied.has_error()) return emptied;
  FolderImage fresh;
  if (!directory.empty()) fresh.items.push_back({directory, FolderImage::Kind::kDirectory});
  if (const Result<void> made = fresh.export_to(impl_->path); made.has_error()) return made;
  impl_->start_over();
  impl_->unseen.clear();
  impl_->blind_spot.reset();
  impl_->was_interrupted = false;
  return {};
}

FolderImage WatchedFolder::image() const { return DiskModel(impl_->path).current(); }

std::optional<std::string> WatchedFolder::blind_spot() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->blind_spot;
}

std::optional<std::string> WatchedFolder::interruption() const {
  std::unique_lock lock(impl_->mutex);
  if (!impl_->was_interrupted && impl_->processes.can_be_interrupted()) {
    lock.unlock();
    impl_->listener->probe();
    lock.lock();
  }
  if (!impl_->was_interrupted) return std::nullopt;
  return "a signal interrupted a file call while CausalCheck watched it, so the store may have "
         "failed on an EINTR that a local disk never gives; install its signal handlers with "
         "SA_RESTART (in Python: signal.siginterrupt(number, False))";
}

void WatchedFolder::forget_interruption() {
  const std::lock_guard lock(impl_->mutex);
  impl_->was_interrupted = false;
}

}  // namespace causalcheck
