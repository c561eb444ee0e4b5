// The I/O errors, corruption, upgrades and crash images of a FolderBackend.
#include <algorithm>
#include <array>
#include <utility>

#include "adapters/disk/file_damage.h"
#include "adapters/exec/folder_backend.h"

namespace causalcheck {
namespace {

/// Whether a read of an empty store would hardly have this result.
bool shows_data(const Datum& result) {
  return result.is_text() || result.number() != 0 || !result.items().empty() ||
         result["$bytes"].is_text();
}

}  // namespace

void FolderBackend::prepare(FaultSet faults, bool may_reuse_process) {
  faults_ = faults;
  may_reuse_process_ = may_reuse_process;
}

bool FolderBackend::give_up_reuse() {
  has_given_up_reuse_ = has_given_up_reuse_ || has_reused_process_;
  return has_reused_process_ && !channel().sanitizer_report();
}

void FolderBackend::begin_disk_faults(const RunInfo& run) {
  WatchedFolder& folder = watched_folder();
  calls_ = 0;
  aftermath_ = {};
  intact_.reset();
  runs_old_version_ = faults_.contains(FaultKind::kUpgrade) && !old_version_.empty();
  channel().set_command(runs_old_version_ ? old_version_ : new_version_);
  folder.watch_reads(faults_.contains(FaultKind::kIoError));
  static_cast<void>(take_forced());
  if (auto left = std::exchange(next_forced_, std::nullopt)) force_folder(*std::move(left));
  folder.observe(nullptr);
  const auto recording = std::exchange(next_recording_, std::nullopt);
  is_recording_ = recording.has_value();
  if (!recording) {
    // A run that is made again has replaced the recorded one.
    has_whole_recording_ = false;
    return;
  }
  has_whole_recording_ = true;
  recorder_ = std::make_unique<ImageRecorder>(
      recording->first, run.power_loss.value_or(FileSystem::kJournal), recording->second);
  folder.observe(
      [this](DiskModel& disk, const std::string& call) { recorder_->at_file_call(disk, call); });
}

bool FolderBackend::begin_call() {
  ++calls_;
  if (is_recording_) watched_folder().with_model([this](DiskModel&) { recorder_->begin_call(); });
  return intact_.has_value();
}

bool FolderBackend::end_call(bool has_failed) {
  WatchedFolder& folder = watched_folder();
  if (is_recording_) {
    has_whole_recording_ = has_whole_recording_ && !has_failed;
    folder.with_model([this](DiskModel& disk) { recorder_->end_call(disk); });
  }
  if (!faults_.contains(FaultKind::kIoError) || !is_suspect() || store_failure()) return false;
  const std::lock_guard lock(aftermath_mutex_);
  const auto count_down = [](std::uint32_t& left) {
    return std::exchange(left, std::max(left, 1U) - 1) == 0;
  };
  if (count_down(aftermath_.calls_until_healed)) folder.end_errors();
  if (aftermath_.reopens_at_once || (aftermath_.reopens_after_success && !has_failed)) return true;
  return has_failed && (count_down(aftermath_.failures_until_reopened) || channel().end());
}

// A store that is not reopened at once goes on with whatever the error has left behind.
void FolderBackend::aim_error(Runtime& runtime) {
  constexpr std::array kFailuresTolerated{0U, 2U, 4U};
  const IoError error = draw_io_error(choices_of(runtime));
  Aftermath aftermath;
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

void FolderBackend::end_errors() {
  watched_folder().end_errors();
  const std::lock_guard lock(aftermath_mutex_);
  aftermath_.failures_until_reopened = 0;
}

Result<void> FolderBackend::reopen() {
  WatchedFolder& folder = watched_folder();
  folder.end_errors();
  std::unique_lock lock(aftermath_mutex_);
  const Aftermath aftermath = std::exchange(aftermath_, {});
  lock.unlock();
  return restart([&]() -> Result<void> {
    if (intact_) {
      describe_cut("the damaged file was restored");
      return undo_damage();
    }
    const bool has_exited = channel().end().has_value();
    std::string text = has_exited ? "it had exited" : aftermath.closes ? "closed" : "killed";
    describe_cut(text);
    if (Result<void> stopped = stop_store(aftermath.closes && !has_exited); !stopped)
      return stopped;
    Result<void> opened;
    if (aftermath.in_next_open) {
      // What failed before belongs to the window of that error, which asks for it later.
      const std::string earlier = folder.take_failed_calls();
      folder.fail_calls(*aftermath.in_next_open);
      opened = start_store();
      folder.end_errors();
      if (is_suspect()) text += "; in the next open " + folder.take_failed_calls();
      earlier_errors_ = earlier;
      describe_cut(text);
      if (opened.has_value() || !is_suspect()) return resume_after("an I/O error", opened);
      if (Result<void> stopped = stop_store(false); !stopped) return stopped;
    }
    keep_folder();
    return resume_after("an I/O error", start_store());
  });
}

Result<void> FolderBackend::undo_damage() {
  const FolderImage intact = std::exchange(intact_, std::nullopt).value_or(FolderImage());
  Result<void> done = stop_store(false);
  if (done.has_value()) done = watched_folder().replace(intact, true);
  return done.has_error() ? done : resume_after("its files were restored", start_store());
}

Result<void> FolderBackend::corrupt(Runtime& runtime) {
  WatchedFolder& folder = watched_folder();
  folder.end_errors();
  const bool cleanly = runtime.choose(2) == 1 && closes();
  return restart([&]() -> Result<void> {
    if (Result<void> stopped = stop_store(cleanly); !stopped) return stopped;
    if (!intact_) intact_ = folder.image();
    LeftFolder left{cleanly ? "closed, and " : "killed, and ", intact_.value_or(FolderImage())};
    const std::string damage =
        damage_file(choices_of(runtime), kDataName + std::string("/"), left.image);
    left.text += damage.empty() ? "no file had data to damage" : damage;
    left = take_forced().value_or(left);
    describe_cut(left.text);
    if (Result<void> damaged = folder.replace(left.image, true); !damaged) return damaged;
    keep_folder();
    const Result<void> opened = start_store();
    if (opened.has_value()) return resume_after("corruption", opened);
    channel().await_overdue();
    if (Result<void> sound = blame_crash(false); !sound) return sound;
    describe_cut(last_cut() + "; the store refused to open, and the file was restored");
    return undo_damage();
  });
}

Result<void> FolderBackend::upgrade(Runtime& runtime) {
  watched_folder().end_errors();
  const bool cleanly = runtime.choose(2) == 1 && closes();
  return restart([&]() -> Result<void> {
    describe_cut(cleanly ? "the old version was closed" : "the old version was killed");
    if (Result<void> stopped = stop_store(cleanly); !stopped) return stopped;
    keep_folder();
    runs_old_version_ = false;
    channel().set_command(new_version_);
    return resume_after("an upgrade", start_store());
  });
}

std::vector<ImageCase> FolderBackend::finish_recording() {
  WatchedFolder& folder = watched_folder();
  folder.observe(nullptr);
  is_recording_ = false;
  if (!has_whole_recording_) return {};
  bool is_sound = !why_down() && !folder.interruption();
  folder.with_model([&](DiskModel& disk) {
    recorder_->add_corruptions(disk.current());
    is_sound = is_sound && disk.blind_spot().empty();
  });
  return is_sound ? recorder_->cases() : std::vector<ImageCase>();
}

std::optional<ImageReading> FolderBackend::read_beside(const FolderImage& image,
                                                       const ImageQuery& query) {
  constexpr std::uint32_t kMistakesMax = 2;
  if (!remounts_ || !traits_.is_self_contained || reader_mistakes_ >= kMistakesMax)
    return std::nullopt;
  if (reader_ == nullptr) reader_ = ImageReader::beside(channel(), api());
  if (reader_ != nullptr) {
    Result<ImageReading> reading = reader_->read(image, query);
    if (reading.has_value()) return *std::move(reading);
  }
  reader_.reset();
  reader_mistakes_ = kMistakesMax;
  return std::nullopt;
}

Result<ImageReading> FolderBackend::read_image(std::size_t image, std::span<const ApiCall> reads,
                                               bool in_new_process) {
  const ImageQuery query{current_run(), nodes().front(), reads};
  // Only a new process can be given another boot.
  in_new_process = in_new_process || watched_folder().uses_boot_state();
  if (!in_new_process) {
    last_of_reader_ = read_beside(recorder_->image(image), query);
    if (last_of_reader_ && is_reader_proven_) return *last_of_reader_;
  }
  Result<void> opened;
  if (!in_new_process && can_remount()) {
    opened = remount(recorder_->image(image), kDataName, current_run());
  } else {
    take_down();
    mounts_ = 0;
    Result<void> ready = watched_folder().keep_everything();
    if (ready.has_value()) ready = watched_folder().replace(recorder_->image(image), false);
    if (ready.has_error()) return ready.error();
    const auto is_its_power_loss = [image](const ImageCase& one) {
      return one.image == image && one.kind == FaultKind::kPowerLoss;
    };
    watched_folder().reset_boot();
    if (std::ranges::any_of(recorder_->cases(), is_its_power_loss)) watched_folder().reboot();
    channel().forget_sanitizer_report();
    opened = start_store();
  }
  ImageReading reading = read_store(channel(), api(), opened, query);
  // A store that writes its path into its files cannot be read in another folder.
  if (const std::optional<ImageReading> other = std::exchange(last_of_reader_, std::nullopt)) {
    const bool agrees = other->has_error == reading.has_error &&
                        (reading.has_error || other->results() == reading.results());
    const auto is_there = [](const ApiReply& reply) {
      return reply.is_ok() && shows_data(reply.result);
    };
    if (!agrees) {
      ++reader_mistakes_;
      reader_.reset();
    } else if (std::ranges::any_of(reading.replies, is_there)) {
      reader_mistakes_ = 0;
      is_reader_proven_ = true;
    }
  }
  return reading;
}

}  // namespace causalcheck
