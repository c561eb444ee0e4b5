#include "adapters/hosts/exec/image_recorder.h"

#include <algorithm>
#include <utility>

#include "adapters/hosts/disk/file_damage.h"

namespace causalcheck {
namespace {

constexpr int kPowerLossesOfAPoint = 4;
constexpr int kCorruptionsOfARun = 200;
// Of all images that were made, whether or not they share blocks. It bounds time and memory.
constexpr std::uint64_t kImageBytesMax = 256U << 20U;
constexpr std::size_t kImageCasesMax = 10'000;

}  // namespace

void ImageRecorder::begin_call() {
  ++calls_;
  is_in_call_ = true;
  file_calls_ = tearables_ = 0;
}

void ImageRecorder::end_call(DiskModel& disk) {
  is_in_call_ = false;
  add_cuts(disk, std::nullopt, "killed");
}

void ImageRecorder::at_file_call(DiskModel& disk, const std::string& call,
                                 const DiskModel::Tearable* tearable) {
  if (file_calls_ == kAimedFileCallsMax) return;
  const std::string killed = calls_ == 0 ? "killed in the first open, " : "killed ";
  add_cuts(disk, file_calls_, killed + "before " + call);
  if (tearable != nullptr) {
    add_torn_writes(disk, *tearable, killed + "during " + call);
    ++tearables_;
  }
  ++file_calls_;
}

// After add_cuts, which has looked at the files.
void ImageRecorder::add_torn_writes(DiskModel& disk, const DiskModel::Tearable& write,
                                    const std::string& text) {
  const std::uint32_t place = file_calls_ + tearables_;  // a cut that tears counts those twice
  if (!takes_images() || !kinds_.contains(FaultKind::kPowerLoss) || place >= kAimedFileCallsMax)
    return;
  for (int i = 1; i < kPowerLossesOfAPoint; ++i) {
    ImageCase fault{calls_, is_in_call_, FaultKind::kPowerLoss,
                    choices_to_aim(kAimedFileCallsMax + place, calls_ == 0)};
    fault.may_be_torn = true;
    std::vector<std::string> losses;
    FolderImage left = disk.during(write, draw_power_cut(choices_for(fault), total_loss_), losses);
    add(std::move(fault), text + ": " + losses_text(std::move(losses)), std::move(left));
  }
}

bool ImageRecorder::takes_images() const {
  return bytes_ <= kImageBytesMax && cases_.size() < kImageCasesMax &&
         (after_calls_ == 0 || calls_ > after_calls_);
}

Choose ImageRecorder::choices_for(ImageCase& fault) {
  return [this, &fault](std::uint32_t n) { return fault.draws.emplace_back(draws_.below(n)); };
}

void ImageRecorder::add_cuts(DiskModel& disk, std::optional<std::uint32_t> file_calls,
                             const std::string& text) {
  if (!takes_images()) return;
  const ImageCase aimed{calls_, is_in_call_, FaultKind::kCrash,
                        choices_to_aim(file_calls, calls_ == 0)};
  if (kinds_.contains(FaultKind::kCrash)) add(aimed, text, disk.current());
  for (int i = 0; kinds_.contains(FaultKind::kPowerLoss) && i < kPowerLossesOfAPoint; ++i) {
    ImageCase fault = aimed;
    fault.kind = FaultKind::kPowerLoss;
    fault.may_be_torn = i > 0;
    // Without choices a power loss takes all that it may.
    const PowerCut cut = i == 0 ? total_loss_ : draw_power_cut(choices_for(fault), total_loss_);
    std::vector<std::string> losses;
    const bool is_first = i == 0 && !kinds_.contains(FaultKind::kCrash);
    FolderImage left = is_first ? disk.after(cut, losses) : disk.alternative(cut, losses);
    const bool has_nothing_to_lose = i == 0 && losses.empty();
    if (i == 0 && !is_first && !losses.empty()) cases_.back().unsynced = losses_text(losses);
    add(std::move(fault), text + ": " + losses_text(std::move(losses)), std::move(left));
    if (has_nothing_to_lose) break;
  }
}

void ImageRecorder::add_corruptions(const FolderImage& intact,
                                    const std::vector<std::string>& patterns) {
  bytes_ = 0;
  for (int i = 0; kinds_.contains(FaultKind::kCorruption) && i < kCorruptionsOfARun; ++i) {
    // Its first choice says that the store is killed, and not closed.
    ImageCase fault{calls_, false, FaultKind::kCorruption, {0}};
    FolderImage damaged = intact;
    const std::string damage =
        damage_file(choices_for(fault), kDataName + std::string("/"), patterns, damaged);
    if (damage.empty() || bytes_ > kImageBytesMax) return;
    add(std::move(fault), "killed, and " + damage, std::move(damaged));
  }
}

void ImageRecorder::add(ImageCase fault, std::string text, FolderImage image) {
  bytes_ += image.bytes_stored();
  const bool is_damaged = fault.kind == FaultKind::kCorruption;
  std::vector<std::size_t>& alike = numbers_[{is_damaged, image.digest()}];
  const auto same =
      std::ranges::find_if(alike, [&](std::size_t i) { return images_[i].has_data_of(image); });
  fault.image = same == alike.end() ? alike.emplace_back(images_.size()) : *same;
  if (fault.image == images_.size()) images_.push_back(std::move(image));
  cases_.push_back(std::move(fault));
  texts_.push_back(std::move(text));
}

}  // namespace causalcheck
