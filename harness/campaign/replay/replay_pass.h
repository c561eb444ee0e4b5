#pragma once

#include <optional>
#include <string>

#include "harness/run/run.h"

namespace causalcheck {

/// Decides whether the replays of a saved failure pass as a regression test. That nothing breaks is
/// not enough, because a store that refuses every call breaks nothing.
class ReplayPass {
 public:
  /// `recorded` is the saved run, or null. It outlives this object.
  explicit ReplayPass(const History* recorded) : recorded_(recorded) {}

  void add(const RunResult& run, const History& history);
  /// Empty if no replay went wrong, and one of them got the answers that the saved run got.
  [[nodiscard]] std::string problem() const;

 private:
  const History* recorded_;
  std::optional<std::string> went_wrong_{};
  std::string unanswered_ = "nothing was replayed";
};

}  // namespace causalcheck
