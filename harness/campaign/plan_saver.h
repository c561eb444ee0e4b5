#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "harness/shrink/shrink.h"
#include "harness/support/files/files.h"
#include "harness/workload/plan/plan_file.h"

namespace causalcheck {

/// Keeps the best plan so far on the disk, in case a candidate takes the process with it.
class PlanSaver {
 public:
  explicit PlanSaver(std::string folder) : folder_(std::move(folder)) {}

  void look_at(const ShrinkProgress& progress) {
    if (folder_.empty() || progress.best == nullptr) return;
    if (saved_at_ && progress.elapsed - *saved_at_ < kSaveInterval) return;
    if (*progress.best == saved_) return;
    saved_at_ = progress.elapsed;
    saved_ = *progress.best;
    std::error_code error;
    std::filesystem::create_directories(folder_, error);
    // A failure shows again, and is reported, when everything is written at the end.
    static_cast<void>(write_file_atomically(folder_ + "/plan.json", plan_to_json(saved_)));
  }

 private:
  // Between one saved plan and the next: saving syncs the disk.
  static constexpr std::chrono::seconds kSaveInterval{1};

  const std::string folder_;
  std::optional<std::chrono::nanoseconds> saved_at_{};
  Plan saved_{};
};

}  // namespace causalcheck
