#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/hosts/disk/disk_model.h"
#include "adapters/hosts/exec/folder_cuts.h"
#include "harness/faults/disk_faults.h"
#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {

/// As DiskFaults::record_images takes it.
struct ImageRecording {
  FaultSet kinds{};
  std::uint64_t seed = 0;
  std::size_t after_calls = 0;
};

/// Collects the folders that faults could leave at each file call of one run. It is used while no
/// watched call is let through.
class ImageRecorder {
 public:
  ImageRecorder(const ImageRecording& asked, const PowerCut& total_loss)
      : kinds_(asked.kinds),
        total_loss_(total_loss),
        after_calls_(asked.after_calls),
        draws_(asked.seed) {}

  void begin_call();
  void end_call(DiskModel& disk);
  /// `call` is about to run: "fsync of 3.log". `tearable` is null for most calls.
  void at_file_call(DiskModel& disk, const std::string& call, const DiskModel::Tearable* tearable);
  /// Damages copies of the folder as the run has left it. `patterns` are those of damage_file.
  void add_corruptions(const FolderImage& intact, const std::vector<std::string>& patterns);

  [[nodiscard]] const std::vector<ImageCase>& cases() const { return cases_; }
  [[nodiscard]] const FolderImage& image(std::size_t number) const { return images_[number]; }
  [[nodiscard]] LeftFolder left_by(std::size_t image_case) const {
    return {texts_[image_case], images_[cases_[image_case].image]};
  }

 private:
  void add_cuts(DiskModel& disk, std::optional<std::uint32_t> file_calls, const std::string& text);
  void add_torn_writes(DiskModel& disk, const DiskModel::Tearable& write, const std::string& text);
  [[nodiscard]] bool takes_images() const;
  void add(ImageCase fault, std::string text, FolderImage image);
  /// Draws, and notes each choice in `fault`.
  [[nodiscard]] Choose choices_for(ImageCase& fault);

  const FaultSet kinds_;
  const PowerCut total_loss_;
  const std::size_t after_calls_;
  ShapeDraws draws_;
  std::size_t calls_ = 0;
  bool is_in_call_ = true;        // the first open is one
  std::uint32_t file_calls_ = 0;  // since the last call began
  std::uint32_t tearables_ = 0;   // among them
  std::vector<ImageCase> cases_{};
  std::vector<std::string> texts_{};  // of each case
  std::vector<FolderImage> images_{};
  /// Of the images, by damage and digest.
  std::map<std::pair<bool, std::size_t>, std::vector<std::size_t>> numbers_{};
  std::uint64_t bytes_ = 0;
};

}  // namespace causalcheck
