#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "checker/model/table_offer.h"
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

  /// What the replays of `plan` lacked that its failure may need, as a clause. Mostly empty.
  /// `sentence` describes the failure of a corpus entry, which has no history.
  [[nodiscard]] std::string difference(const Plan& plan, std::string_view sentence) const;

 private:
  const History* recorded_;
  TableOffer offer_{};  // of the last replay
  bool has_closed_ = false;
  std::uint64_t calls_ = 0;
  std::uint64_t overlaps_ = 0;
  std::optional<std::string> went_wrong_{};
  std::string unanswered_ = "nothing was replayed";
};

}  // namespace causalcheck
