#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// The methods of one run: a random part of the menu, with random weights (swarm testing).
class MethodDraws {
 public:
  /// Both outlive this object.
  MethodDraws(ShapeDraws& draws, const ApiMenu& menu) : draws_(draws), menu_(menu) {}

  /// Makes `choose` use all methods that fit, and `draw` return them in shuffled rounds.
  void take_turns() { takes_turns_ = true; }
  /// Uses some of the methods whose verb `fits`, and always a way to write and one to read.
  void choose(const std::function<bool(ApiVerb)>& fits);
  /// `method` is one of the menu.
  void use(const Invocation& method) { used_.push_back(&method); }
  [[nodiscard]] bool uses(ApiVerb verb) const;
  [[nodiscard]] const std::vector<const Invocation*>& used() const { return used_; }

  /// Ends the choice. Among many keys, calls on the whole store are rare.
  void weigh(bool has_many_keys);
  [[nodiscard]] const Invocation& draw();
  /// Null if a few tries bring none that may overlap others.
  [[nodiscard]] const Invocation* draw_racing();

 private:
  ShapeDraws& draws_;
  const ApiMenu& menu_;
  std::vector<const Invocation*> used_{};
  std::vector<std::uint32_t> up_to_{};  // the sums of their weights
  bool takes_turns_ = false;
  std::vector<const Invocation*> round_{};  // those whose turn has not come yet
};

}  // namespace causalcheck
