#pragma once

#include <cstdint>
#include <optional>

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// Makes the scripts of a slow table fit into their time. A script is shortened before it runs, and
/// not while it does, so a saved plan is what ran.
class ScriptFit {
 public:
  /// A run or a trial has taken this work.
  void note(const History& history, Time took);

  /// Drops the calls of `plan` that would outlast `time` even at the best pace so far. Its final
  /// reads stay. Returns whether it has dropped any.
  bool fit(Time time, Plan& plan) const;
  /// Plan::network_events_max for a campaign with this `budget`. The limit is part of the plan, so
  /// nodes that are fast get none: their seeds mean the same on every machine.
  [[nodiscard]] std::uint32_t events_of_a_run(Time budget) const;

 private:
  std::optional<Time> of_a_call_{};
  std::uint64_t runs_with_events_ = 0;
  std::uint64_t events_ = 0;
  Time in_events_{};
};

/// Whether `plan` has so many calls that short scripts find most bugs sooner, and shrink better.
[[nodiscard]] bool is_long_script(const Plan& plan);

}  // namespace causalcheck
