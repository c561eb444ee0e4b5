#include "adapters/hosts/exec/folder_damage.h"

#include <algorithm>
#include <array>

#include "adapters/hosts/disk/file_damage.h"
#include "harness/support/scope_end.h"

namespace causalcheck {

FolderDamage::FolderDamage(ExecChannel& process, const ExecHello& hello,
                           std::unique_ptr<WatchedFolder> folder, const ExecChannel::Launch& launch)
    : FolderCuts(process, hello, std::move(folder), launch) {
  for (const Datum& pattern : hello.api["contract"]["detects_corruption"].items())
    checked_files_.push_back(pattern.text());
}

void FolderDamage::begin_damage(FaultSet faults) {
  has_io_errors_ = faults.contains(FaultKind::kIoError);
  aftermath_ = {};
  intact_.reset();
  earlier_errors_.clear();
  watched_folder().watch_reads(has_io_errors_);
  static_cast<void>(take_file_calls());
}

void FolderDamage::begin_phase(std::optional<FilePhase> phase) {
  if (has_io_errors_) watched_folder().begin_phase(phase);
}

bool FolderDamage::begin_call() {
  begin_phase(FilePhase::kCall);
  return intact_.has_value();
}

bool FolderDamage::end_call(bool has_failed) {
  if (!has_io_errors_ || !is_suspect() || store_failure()) return false;
  const std::lock_guard lock(aftermath_mutex_);
  const auto count_down = [](std::uint32_t& left) {
    return std::exchange(left, std::max(left, 1U) - 1) == 0;
  };
  if (count_down(aftermath_.calls_until_healed)) watched_folder().end_errors();
  if (aftermath_.reopens_at_once || (aftermath_.reopens_after_success && !has_failed)) return true;
  return has_failed && (count_down(aftermath_.failures_until_reopened) || store_process().end());
}

// A store that is not reopened at once goes on with whatever the error has left behind.
void FolderDamage::aim_error(Runtime& runtime, const std::optional<ErrorAim>& aim) {
  constexpr std::array kFailuresTolerated{0U, 2U, 4U};
  const IoError error =
      aim ? draw_io_error(choices_of(runtime), *aim) : draw_io_error(choices_of(runtime));
  Aftermath aftermath;
  if (aim && aim->phase != FilePhase::kCall) {
    aftermath.aimed_at = aim->phase;
    aftermath.closes = aim->phase >= FilePhase::kClose && closes();
    (aim->phase == FilePhase::kClose ? aftermath.in_close : aftermath.in_next_open) = error;
    const std::lock_guard lock(aftermath_mutex_);
    aftermath_ = aftermath;
    return;
  }
  aftermath.calls_until_healed = runtime.choose(3);
  aftermath.failures_until_reopened =
      kFailuresTolerated.at(runtime.choose(kFailuresTolerated.size()));
  aftermath.reopens_at_once = aftermath.failures_until_reopened == 0;
  aftermath.reopens_after_success = error.first == IoError::Calls::kSyncs && error.drops_unsynced &&
                                    aftermath.failures_until_reopened < kFailuresTolerated.back();
  aftermath.closes = runtime.choose(2) == 1 && closes();
  if (runtime.choose(2) == 1) aftermath.in_next_open = draw_io_error(choices_of(runtime), true);
  watched_folder().fail_calls(error);
  const std::lock_guard lock(aftermath_mutex_);
  aftermath_ = aftermath;
}

void FolderDamage::end_errors() {
  watched_folder().end_errors();
  const std::lock_guard lock(aftermath_mutex_);
  aftermath_.failures_until_reopened = 0;
}

Result<void> FolderDamage::reopen() {
  WatchedFolder& folder = watched_folder();
  folder.end_errors();
  std::unique_lock lock(aftermath_mutex_);
  const Aftermath aftermath = std::exchange(aftermath_, {});
  lock.unlock();
  const AtScopeEnd end_phase([this] { begin_phase(std::nullopt); });
  return restart([&]() -> Result<void> {
    if (intact_) {
      describe_cut("the damaged file was restored");
      return undo_damage();
    }
    if (Result<void> stopped = stop_for(aftermath); !stopped) return stopped;
    // What failed before belongs to the window of that error, which asks for it later.
    earlier_errors_ = folder.take_failed_calls();
    const bool is_aimed = aftermath.aimed_at != FilePhase::kCall;
    const auto fault = [&] {
      return is_aimed && earlier_errors_.empty() ? "a restart" : "an I/O error";
    };
    if (aftermath.in_next_open) {
      folder.fail_calls(*aftermath.in_next_open);
      const Result<void> opened = start_store();
      folder.end_errors();
      const std::string failed = folder.take_failed_calls();
      if (is_aimed) earlier_errors_ = failed;
      if (is_suspect()) describe_cut(last_cut() + "; in the next open " + failed);
      if (opened.has_value() || !is_suspect()) return resume_after(fault(), opened);
      if (Result<void> stopped = stop_store(false); !stopped) return stopped;
    }
    keep_folder();
    return resume_after(fault(), start_store());
  });
}

Result<void> FolderDamage::stop_for(const Aftermath& aftermath) {
  const bool has_exited = store_process().end().has_value();
  describe_cut(has_exited ? "it had exited" : aftermath.closes ? "closed" : "killed");
  if (aftermath.closes) begin_phase(FilePhase::kClose);
  if (aftermath.closes && aftermath.in_close) watched_folder().fail_calls(*aftermath.in_close);
  if (Result<void> stopped = stop_store(aftermath.closes && !has_exited); !stopped) return stopped;
  if (aftermath.aimed_at != FilePhase::kFirstOpen || !is_before_first_call()) {
    begin_phase(aftermath.closes ? FilePhase::kOpen : FilePhase::kRecovery);
    return {};
  }
  // Nothing has been written yet, so the run can begin again.
  describe_cut("in an empty folder");
  begin_phase(FilePhase::kFirstOpen);
  return watched_folder().clear(kDataName);
}

Result<void> FolderDamage::undo_damage() {
  const FolderImage intact = std::exchange(intact_, std::nullopt).value_or(FolderImage());
  Result<void> done = stop_store(false);
  if (done.has_value()) done = watched_folder().replace(intact, true);
  return done.has_error() ? done : resume_after("its files were restored", start_store());
}

Result<void> FolderDamage::corrupt(Runtime& runtime) {
  WatchedFolder& folder = watched_folder();
  folder.end_errors();
  const bool cleanly = runtime.choose(2) == 1 && closes();
  return restart([&]() -> Result<void> {
    if (Result<void> stopped = stop_store(cleanly); !stopped) return stopped;
    if (!intact_) intact_ = folder.image();
    LeftFolder left{cleanly ? "closed, and " : "killed, and ", intact_.value_or(FolderImage())};
    const std::string damage =
        damage_file(choices_of(runtime), kDataName + std::string("/"), checked_files_, left.image);
    left.text += damage.empty() ? "no file had data to damage" : damage;
    left = take_forced().value_or(left);
    describe_cut(left.text);
    if (Result<void> damaged = folder.replace(left.image, true); !damaged) return damaged;
    keep_folder();
    const Result<void> opened = start_store();
    if (opened.has_value()) return resume_after("corruption", opened);
    store_process().await_overdue();
    if (Result<void> sound = blame_crash(false); !sound) return sound;
    describe_cut(last_cut() + "; the store refused to open, and the file was restored");
    return undo_damage();
  });
}

std::optional<FolderCuts::Entries> FolderDamage::read_damaged(
    const std::function<Entries()>& read) {
  if (!intact_) return std::nullopt;
  Entries entries = read();
  if (entries.has_value() && std::ranges::none_of(*entries, &Entry::unreadable)) return entries;
  // The store has reported the damage, unless it has crashed or hangs.
  store_process().await_overdue();
  if (why_down()) return entries;
  if (const Result<void> reopened = reopen(); reopened.has_error())
    return Entries(reopened.error());
  return std::nullopt;
}

}  // namespace causalcheck
