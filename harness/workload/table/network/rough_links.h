#pragma once

#include <cstdint>
#include <vector>

#include "harness/workload/plan/call_script.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Links that are slow and lossy, and keep changing by themselves. Every change is an entry of the
/// script, so that the shrinker can keep the few that matter.
class RoughLinks {
 public:
  RoughLinks(ShapeDraws& draws, const ApiMenu& menu, FaultSet allowed);

  /// The longest usual delay.
  [[nodiscard]] std::uint32_t spread_ms() const { return spread_ms_; }
  /// Links that get a fault from elsewhere keep it until all is healed.
  void note(const NetworkChange& change);
  /// Spreads changes over a wait, and returns what is left of it.
  [[nodiscard]] std::uint32_t add_changes(std::uint32_t wait_ms, CallScript& script);

 private:
  [[nodiscard]] NetworkChange draw_change(std::uint32_t from);

  ShapeDraws& draws_;
  const std::uint32_t nodes_;
  const std::uint32_t timeout_ms_;  // after which the store notices that something is missing
  const std::uint32_t spread_ms_;
  std::vector<FaultKind> kinds_{};                                // each as often as its weight
  std::vector<NodeMask> faulty_ = std::vector<NodeMask>(nodes_);  // the receivers, by sender
};

}  // namespace causalcheck
