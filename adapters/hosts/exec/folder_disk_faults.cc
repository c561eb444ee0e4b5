// The upgrades and crash images of a FolderBackend.
#include <algorithm>
#include <functional>
#include <utility>

#include "adapters/hosts/exec/folder_backend.h"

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
  begin_damage(faults_);
  runs_old_version_ = faults_.contains(FaultKind::kUpgrade) && !old_version_.empty();
  channel().set_command(runs_old_version_ ? old_version_ : new_version_);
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
  recorder_ = std::make_unique<ImageRecorder>(*recording, total_loss_in(run));
  folder.observe(std::bind_front(&ImageRecorder::at_file_call, recorder_.get()));
}

bool FolderBackend::begin_call() {
  ++calls_;
  if (is_recording_) watched_folder().with_model([this](DiskModel&) { recorder_->begin_call(); });
  return FolderDamage::begin_call();
}

bool FolderBackend::end_call(bool has_failed) {
  WatchedFolder& folder = watched_folder();
  if (is_recording_) {
    has_whole_recording_ = has_whole_recording_ && !has_failed;
    folder.with_model([this](DiskModel& disk) { recorder_->end_call(disk); });
  }
  return FolderDamage::end_call(has_failed);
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
    recorder_->add_corruptions(disk.current(), checked_files());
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
