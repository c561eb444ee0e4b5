#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "harness/store/runtime.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// Makes the choices of a run of a program in the place of a seed, and is told what it has to know
/// for that. Its answers are recorded like any others, so the saved plan runs without it.
///
/// A step is what one fiber does between two calls of `pick`.
class Guide {
 public:
  virtual ~Guide() = default;

  /// `id` is that of RunInfo, and lives until the run is over.
  virtual void run_begins(std::string_view id) = 0;
  /// The listed calls are made between these two: sessions are opened before, and the last reads
  /// follow.
  virtual void program_begins() = 0;
  virtual void program_ends() = 0;

  /// Which of `fibers` makes the next step, as an index. The one that is due first stands first.
  [[nodiscard]] virtual std::uint32_t pick(std::span<const std::uint32_t> fibers) = 0;
  /// What happens in the step that is being made.
  virtual void touched(const Touches& touches) = 0;
  virtual void call_begins() = 0;
  virtual void call_ends() = 0;
  virtual void falls_asleep() = 0;
  /// Steps of this run depend on each other in ways that no touch tells.
  virtual void cannot_reduce() {}

  /// Any other choice: a number in [0, n), where n is 2 or more.
  [[nodiscard]] virtual std::uint32_t draw(std::uint32_t n) = 0;
  /// The next draw says how long a client pauses; 0: not at all.
  virtual void pause_may_follow() = 0;
  /// The next draw is 0, or one more than the number of one of `kinds`; its parameter follows then.
  virtual void fault_may_strike(FaultSet kinds) = 0;
};

}  // namespace causalcheck
