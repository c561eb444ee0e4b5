#include "adapters/disk/watched_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/disk/disk_model.h"
#include "adapters/disk/file_call_listener.h"
#include "adapters/disk/traced_thread.h"
#include "harness/files/file_descriptor.h"

namespace causalcheck {
namespace {

constexpr int kExitWaitMilliseconds = 30'000;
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

}  // namespace

class WatchedFolder::Impl {
 public:
  using Reply = FileCallListener::Reply;
  using Kind = FileCall::Kind;

  Impl(std::string folder, std::string hidden)
      : path(std::move(folder)), hidden_prefix(std::move(hidden)) {
    disk.emplace(path, hidden_prefix);
    auto started = FileCallListener::start([this](const FileCall& call) { return on_call(call); });
    if (started.has_error()) why_unwatched = started.error().text;
    if (started.has_value()) listener = *std::move(started);
  }

  /// Kills what still uses the folder, and waits until its locks are free.
  [[nodiscard]] Result<void> end_processes() {
    for (const auto& [id, process] : processes) {
      ::syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
    }
    for (const auto& [id, process] : processes) {
      pollfd exit{process.get(), POLLIN, 0};
      int ready = 0;
      do {
        ready = ::poll(&exit, 1, kExitWaitMilliseconds);
      } while (ready < 0 && errno == EINTR);
      if (ready > 0) continue;
      return Error(ErrorCode::kUnavailable, fmt::format("process {} outlives SIGKILL", id));
    }
    processes.clear();
    threads.clear();
    is_frozen = has_synchronous_files = false;
    return {};
  }

  /// Everything in the folder is durable from here on.
  void start_over() {
    if (unseen.empty()) unseen = disk->blind_spot();
    disk.emplace(path, hidden_prefix);
  }

  const std::string path;
  const std::string hidden_prefix;
  std::string why_unwatched{};
  mutable std::mutex mutex{};  // guards the rest, but for `listener`
  std::condition_variable killed{};
  std::optional<DiskModel> disk{};
  std::string unseen{};  // the first blind spot of earlier models
  std::optional<std::string> blind_spot{};
  bool refuses_async_io = true;
  bool has_refused_async_io = false;
  bool has_synchronous_files = false;
  std::set<pid_t> threads{};
  std::map<pid_t, FileDescriptor> processes{};  // pidfds of those that used the folder
  std::uint64_t calls = 0;
  std::optional<KillPoint> point{};
  std::function<void()> kill{};
  std::optional<std::string> held_call{};
  std::future<void> killing{};
  bool is_frozen = false;
  std::unique_ptr<FileCallListener> listener{};  // ends first

 private:
  Reply on_call(const FileCall& call) {
    const std::lock_guard lock(mutex);
    switch (call.kind) {
      case Kind::kUnknown:
        disk->note_blind_spot("the store makes system calls of another architecture");
        return Reply::kRun;
      case Kind::kAsyncSetup:
        has_refused_async_io = has_refused_async_io || refuses_async_io;
        if (refuses_async_io) return Reply::kRefuse;
        disk->note_blind_spot("the store uses io_uring or kernel AIO");
        return Reply::kRun;
      case Kind::kSyncEverything:
        disk->catch_up(call.thread);
        if (!admit(call, "everything")) return Reply::kHold;
        disk->sync_everything();
        return Reply::kSucceed;
      case Kind::kSyncMapping:
        return on_mapping(call);
      default:
        return call.paths.empty() ? on_descriptor(call) : on_path(call);
    }
  }

  Reply on_path(const FileCall& call) {
    has_synchronous_files = has_synchronous_files || (call.open_flags & O_DSYNC) != 0;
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
    if (call.kind == Kind::kOpen && (call.open_flags & (O_CREAT | O_TRUNC)) == 0) {
      remember(call.thread);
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
    if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return Reply::kRun;
    disk->catch_up(call.thread);
    DiskModel::NodePointer node = disk->find(status);
    if (node != nullptr && call.kind == Kind::kLock) remember(call.thread);
    if (call.kind == Kind::kLock) return Reply::kRun;
    if (node != nullptr && !admit(call, DiskModel::name_of(*node))) return Reply::kHold;
    if (call.kind == Kind::kResize) {
      if (node != nullptr) disk->expect_size(call.thread, *node, call.length);
      return Reply::kRun;
    }
    const bool may_sync = call.is_synchronous || has_synchronous_files;
    const auto open =
        call.kind == Kind::kWrite && may_sync ? thread.open_file(call.file) : std::nullopt;
    if (call.kind == Kind::kWrite &&
        !(open && (call.is_synchronous || (open->flags & O_DSYNC) != 0))) {
      return Reply::kRun;
    }
    const bool is_inside = node != nullptr;
    if (!is_inside && S_ISREG(status.st_mode)) {
      std::error_code ignored;
      node = disk->follow_outsider(call.thread, reached,
                                   std::filesystem::read_symlink(reached, ignored));
    }
    if (node == nullptr) return Reply::kRun;
    if (open) {
      note_synced_write(call, node, *open, status);
      return Reply::kRun;
    }
    disk->sync(*node);
    return is_inside ? Reply::kSucceed : Reply::kRun;
  }

  void note_synced_write(const FileCall& call, const DiskModel::NodePointer& file,
                         const TracedThread::OpenFile& open, const struct stat& status) {
    std::uint64_t offset = call.offset.value_or(open.position);
    std::optional<std::uint64_t> length = call.length;
    if (call.buffers > 0)
      length = TracedThread(call.thread).bytes_in_buffers(call.address, call.buffers);
    if ((open.flags & O_APPEND) != 0) offset = static_cast<std::uint64_t>(status.st_size);
    // Another thread may move the position, or the end, before this write runs.
    if (!call.offset || (open.flags & O_APPEND) != 0) length.reset();
    disk->expect_synced_write(call.thread, file, offset, length.value_or(FileImage::kToTheEnd));
  }

  Reply on_mapping(const FileCall& call) {
    disk->catch_up(call.thread);
    const auto ranges = TracedThread(call.thread).mapped(call.address, call.length);
    if (!ranges) {
      if (errno == EACCES || errno == EPERM) cannot_inspect();
      return Reply::kRun;
    }
    bool all_inside = !ranges->empty();
    for (const TracedThread::MappedRange& range : *ranges) {
      struct stat status {};
      const bool is_file = ::stat(range.path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
      DiskModel::NodePointer node = is_file ? disk->find(status) : nullptr;
      all_inside = all_inside && node != nullptr;
      if (node != nullptr && !admit(call, DiskModel::name_of(*node))) return Reply::kHold;
      if (node == nullptr && is_file)
        node = disk->follow_outsider(call.thread, range.path, range.name);
      if (node != nullptr) disk->sync_range(*node, range.offset, range.length);
    }
    return all_inside ? Reply::kSucceed : Reply::kRun;
  }

  void cannot_inspect() {
    disk->note_blind_spot("the open files of the store's process may not be inspected");
  }

  void remember(pid_t thread) {
    if (!threads.insert(thread).second) return;
    const std::optional<pid_t> id = TracedThread(thread).process();
    if (!id || *id == ::getpid() || processes.contains(*id)) return;
    FileDescriptor process(static_cast<int>(::syscall(SYS_pidfd_open, *id, 0)));
    if (process.is_open()) processes.emplace(*id, std::move(process));
  }

  /// Counts a call that changes or syncs the folder. False if it is not to run.
  bool admit(const FileCall& call, const std::string& target) {
    remember(call.thread);
    ++calls;
    if (is_frozen || !point) return !is_frozen;
    if (call.kind == Kind::kRename || call.kind == Kind::kRemove) point->from_rename = false;
    if (point->from_rename || point->calls-- > 0) return true;
    point.reset();
    is_frozen = true;
    held_call =
        fmt::format("{} {} {}", call.name, call.kind == Kind::kRename ? "to" : "of", target);
    killing = std::async(std::launch::async, kill);
    killed.notify_all();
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
  if (impl_->listener == nullptr) return start();
  impl_->listener->launch(start);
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
  return {};
}

FolderImage WatchedFolder::image() const { return DiskModel(impl_->path).current(); }

std::optional<std::string> WatchedFolder::blind_spot() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->blind_spot;
}

}  // namespace causalcheck
