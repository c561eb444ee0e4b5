#include "adapters/hosts/disk/watched_folder.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <future>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/disk_model.h"
#include "adapters/hosts/disk/watched_calls.h"

namespace causalcheck {
namespace {

/// The model keeps every file of the folder open.
void raise_open_file_limit() {
  constexpr rlim_t kWanted = 65'536;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= kWanted) return;
  limit.rlim_cur = std::min(kWanted, limit.rlim_max);
  static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit));  // running out is a blind spot
}

}  // namespace

WatchedFolder::WatchedFolder(std::unique_ptr<WatchedCalls> impl) : impl_(std::move(impl)) {}

WatchedFolder::~WatchedFolder() {
  static_cast<void>(disarm());
  const std::lock_guard lock(impl_->mutex);
  static_cast<void>(impl_->end_processes());  // nobody is left to hear of an error
}

Result<std::unique_ptr<WatchedFolder>> WatchedFolder::make(const std::string& path,
                                                           std::shared_ptr<OutsideFiles> guard,
                                                           std::string hidden_prefix) {
  if (::mkdir(path.c_str(), S_IRWXU) != 0) {
    return Error(ErrorCode::kUnavailable, fmt::format("cannot make the folder {}: {}", path,
                                                      std::generic_category().message(errno)));
  }
  raise_open_file_limit();
  return std::unique_ptr<WatchedFolder>(new WatchedFolder(
      std::make_unique<WatchedCalls>(path, std::move(hidden_prefix), std::move(guard))));
}

const std::string& WatchedFolder::path() const { return impl_->path; }
const std::string& WatchedFolder::why_unwatched() const { return impl_->why_unwatched; }

void WatchedFolder::launch(const std::function<void()>& start) {
  impl_->listen_to(impl_->watches_reads ? ReportedCalls::kAll : ReportedCalls::kAllButReads);
  if (watches_launches()) return impl_->listener->launch(start);
  launch_guarded([&start] { launch_without_syncs(start); });
  const std::lock_guard lock(impl_->mutex);
  impl_->has_unwatched = true;
}

void WatchedFolder::launch_guarded(const std::function<void()>& start) {
  impl_->listen_to(ReportedCalls::kOfPaths);
  impl_->listener == nullptr ? start() : impl_->listener->launch(start);
}

bool WatchedFolder::may_interrupt_calls() const {
  const std::lock_guard lock(impl_->mutex);
  return !impl_->has_unwatched && impl_->processes.can_be_interrupted();
}

void WatchedFolder::send(OwnSignal signal, const std::function<void()>& deliver) {
  std::unique_lock lock(impl_->mutex);
  impl_->find_withdrawn_calls(lock);
  // The handler of a signal that came during the stop makes a withdrawn call fail after all.
  if (signal == OwnSignal::kContinue) {
    if (std::exchange(impl_->has_stopped_calls, false) && impl_->processes.would_be_interrupted())
      impl_->note_interruption();
    lock.unlock();
    return deliver();
  }
  ++impl_->own_signals;
  lock.unlock();
  deliver();
  lock.lock();
  impl_->find_withdrawn_calls(lock);
  --impl_->own_signals;
  if (signal == OwnSignal::kStop) return;
  impl_->has_stopped_calls = false;
  impl_->was_asked_to_exit = signal == OwnSignal::kTerminate;
}

void WatchedFolder::watch_launches(bool watches) {
  const std::lock_guard lock(impl_->mutex);
  impl_->watches_launches = watches;
}

bool WatchedFolder::watches_launches() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->watches_launches && impl_->listener != nullptr;
}

void WatchedFolder::watch_reads(bool watches) { impl_->watches_reads = watches; }

void WatchedFolder::slow_down(std::chrono::milliseconds delay, std::uint32_t calls) {
  const std::lock_guard lock(impl_->mutex);
  impl_->delay = delay;
  impl_->slow_calls = calls;
}

bool WatchedFolder::is_slow() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->slow_calls > 0;
}

void WatchedFolder::fail_calls(const IoError& error) {
  const std::lock_guard lock(impl_->mutex);
  impl_->errors.aim(error);
}

void WatchedFolder::end_errors() {
  const std::lock_guard lock(impl_->mutex);
  impl_->errors.heal();
}

std::string WatchedFolder::take_failed_calls() {
  const std::lock_guard lock(impl_->mutex);
  return impl_->errors.take_notes();
}

bool WatchedFolder::has_failed_call() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->has_failed_call;
}

void WatchedFolder::begin_phase(std::optional<FilePhase> phase) {
  const std::lock_guard lock(impl_->mutex);
  impl_->errors.begin_phase(phase);
}

void WatchedFolder::trace_stacks(bool traces) {
  const std::lock_guard lock(impl_->mutex);
  impl_->errors.traces_stacks = traces;
}

std::vector<SeenFileCall> WatchedFolder::take_seen_calls() {
  const std::lock_guard lock(impl_->mutex);
  return impl_->errors.take_seen();
}

void WatchedFolder::enter_phase(std::string_view phase) {
  const std::lock_guard lock(impl_->mutex);
  impl_->sites_of_kills.enter(phase);
  impl_->errors.sites.enter(phase);
}

SiteLog::Counts WatchedFolder::sites_of(FaultKind kind) const {
  const std::lock_guard lock(impl_->mutex);
  return (kind == FaultKind::kIoError ? impl_->errors.sites : impl_->sites_of_kills).counts();
}

std::uint64_t WatchedFolder::calls_at_sites() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->sites_of_kills.calls() + impl_->errors.sites.calls();
}

void WatchedFolder::forget_sites() {
  const std::lock_guard lock(impl_->mutex);
  impl_->sites_of_kills = impl_->errors.sites = {};
}

void WatchedFolder::observe(Observer observer) {
  const std::lock_guard lock(impl_->mutex);
  impl_->observer = std::move(observer);
}

void WatchedFolder::with_model(const std::function<void(DiskModel&)>& action) {
  const std::lock_guard lock(impl_->mutex);
  if (impl_->disk != nullptr) action(*impl_->disk);
}

Result<void> WatchedFolder::replace(const FolderImage& image, bool meets_faults) {
  const std::lock_guard lock(impl_->mutex);
  if (const Result<void> filled = fill_folder(impl_->path, image); !filled) return filled;
  if (meets_faults) impl_->start_over();
  if (!meets_faults) impl_->disk.reset();
  return {};
}

void WatchedFolder::expect_ipc_objects(std::set<std::string> objects) {
  const std::lock_guard lock(impl_->mutex);
  impl_->boot.expect_objects(std::move(objects));
}

void WatchedFolder::reset_boot() {
  const std::lock_guard lock(impl_->mutex);
  impl_->boot.reset();
}

void WatchedFolder::reboot() {
  const std::lock_guard lock(impl_->mutex);
  impl_->boot.reboot();
}

bool WatchedFolder::uses_boot_state() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->boot.is_used();
}

std::uint64_t WatchedFolder::writes() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->writes;
}

void WatchedFolder::sync() {
  with_model([](DiskModel& disk) {
    disk.catch_up(0);
    disk.sync_everything();
  });
}

void WatchedFolder::accept_changes() {
  const std::lock_guard lock(impl_->mutex);
  impl_->start_over();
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
  impl_->point = std::move(point);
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

void WatchedFolder::freeze() {
  std::unique_lock lock(impl_->mutex);
  impl_->find_withdrawn_calls(lock);
  impl_->is_frozen = true;
}

bool WatchedFolder::is_frozen() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->is_frozen;
}

bool WatchedFolder::hold_synchronous_write(std::chrono::nanoseconds limit) {
  std::unique_lock lock(impl_->mutex);
  if (!impl_->writes_synchronously) return false;
  impl_->awaits_synchronous_write = true;
  impl_->killed.wait_for(lock, limit, [this] { return impl_->is_frozen; });
  impl_->awaits_synchronous_write = false;
  return impl_->is_frozen;
}

Result<std::string> WatchedFolder::lose_power(const PowerCut& cut, Datum* account) {
  if (impl_->listener == nullptr) return Error(ErrorCode::kUnavailable, impl_->why_unwatched);
  std::unique_lock lock(impl_->mutex);
  impl_->find_withdrawn_calls(lock);  // the last sync may have been interrupted
  if (const Result<void> ended = impl_->end_processes(); ended.has_error()) return ended.error();
  std::vector<std::string> losses;
  const FolderImage left = impl_->disk->after(cut, losses);
  const std::string unseen = impl_->unseen.empty() ? impl_->disk->blind_spot() : impl_->unseen;
  if (!unseen.empty()) {
    impl_->blind_spot = "a power loss could not be simulated: " + unseen;
    impl_->start_over();
    return "not simulated: " + unseen;
  }
  if (account != nullptr) {
    *account = impl_->disk->account_of(left, fmt::format("{}", fmt::join(losses, ", ")), true);
  }
  impl_->boot.reboot();
  if (!losses.empty()) {
    if (const Result<void> rebuilt = fill_folder(impl_->path, left); !rebuilt)
      return rebuilt.error();
  }
  impl_->start_over();
  return losses_text(std::move(losses));
}

void WatchedFolder::keep_page_cache(bool keeps) {
  const std::lock_guard lock(impl_->mutex);
  impl_->keeps_page_cache = keeps;
}

Result<void> WatchedFolder::keep_everything() {
  const std::lock_guard lock(impl_->mutex);
  DiskModel* const disk = impl_->disk.get();
  const bool keeps_cache = impl_->keeps_page_cache && disk != nullptr;
  // Linux finishes the sync of a synchronous write even if its process is killed.
  if (struct stat status{};
      keeps_cache && impl_->held_write && ::fstat(impl_->held_write->file.get(), &status) == 0) {
    if (const auto file = disk->find(status)) disk->expect_write(0, file, impl_->held_write->write);
  }
  if (const Result<void> ended = impl_->end_processes(); ended.has_error()) return ended;
  if (disk != nullptr) {
    const FolderImage left = disk->current();  // which also finds the blind spots
    if (disk->has_dropped_data() && disk->blind_spot().empty()) {
      if (const Result<void> rebuilt = fill_folder(impl_->path, left); !rebuilt) return rebuilt;
    } else if (keeps_cache) {
      disk->catch_up_with_all();
      return {};
    }
  }
  impl_->start_over();
  return {};
}

Result<void> WatchedFolder::clear(const std::string& directory) {
  const std::lock_guard lock(impl_->mutex);
  if (const Result<void> ended = impl_->end_processes(); ended.has_error()) return ended;
  if (const Result<void> emptied = fill_folder(impl_->path, {}); !emptied) return emptied;
  FolderImage fresh;
  if (!directory.empty()) fresh.items.push_back({directory, FolderImage::Kind::kDirectory});
  if (const Result<void> made = fresh.export_to(impl_->path); made.has_error()) return made;
  impl_->start_over();
  impl_->boot.reset();
  impl_->unseen.clear();
  impl_->blind_spot.reset();
  impl_->was_interrupted = false;
  static_cast<void>(impl_->errors.take_notes());
  return {};
}

FolderImage WatchedFolder::image() const { return DiskModel(impl_->path).current(); }

std::optional<std::string> WatchedFolder::blind_spot() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->blind_spot;
}

std::optional<std::string> WatchedFolder::interruption() const {
  std::unique_lock lock(impl_->mutex);
  impl_->find_withdrawn_calls(lock);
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
