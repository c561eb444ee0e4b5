#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "checker/history.h"
#include "harness/workload/plan/program.h"

namespace causalcheck {

/// Fibers of a run, a bit for each.
using FiberSet = std::uint64_t;
constexpr FiberSet only_fiber(std::uint32_t fiber) { return FiberSet{1} << fiber; }

/// Those of a program without faults: one for each client, and the one that opens their sessions.
inline constexpr std::size_t kTracedFibers = kProgramClientsMax + 1;

/// What a step read and wrote, a bit for each thing.
struct Footprint {
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;
  [[nodiscard]] bool conflicts(const Footprint& other) const {
    return (writes & (other.reads | other.writes)) != 0 || (reads & other.writes) != 0;
  }
  bool operator==(const Footprint&) const = default;
};

/// The steps of one run, and which of them cannot be swapped: what all runs that are equivalent to
/// it have in common.
class StepTrace {
 public:
  /// Two steps whose order was open. A run with the other order begins, in the place of step
  /// `first`, with a step of any of `instead`.
  struct Reversal {
    std::size_t first = 0;
    FiberSet instead = 0;
  };

  void clear();
  /// A call begins or ends in the step of `fiber` that is added next.
  void call_begins(std::uint32_t fiber);
  void call_ends(std::uint32_t fiber);
  /// Appends a step. Time: linear in the steps so far, for each race that it has with them.
  void add(std::uint32_t fiber, const Footprint& footprint);
  [[nodiscard]] const std::vector<Reversal>& reversals() const { return reversals_; }

  /// Whether in some equivalent run a call ends before another one begins that has a smaller slot.
  /// The first operations of `history` are the calls of this trace, one each.
  [[nodiscard]] bool may_break_real_time(const History& history) const;

 private:
  struct Step {
    std::uint32_t fiber = 0;
    Footprint footprint{};
    // By fiber: one more than the number of its last step that has to come before, or is this one.
    std::array<std::uint32_t, kTracedFibers> past{};
  };
  struct Span {
    std::size_t first = 0;
    std::size_t last = 0;
  };

  [[nodiscard]] bool precedes(std::size_t a, std::size_t b) const {
    return steps_[b].past[steps_[a].fiber] > a;
  }
  [[nodiscard]] FiberSet could_begin(std::size_t first) const;

  std::vector<Step> steps_{};
  std::vector<Reversal> reversals_{};
  std::vector<Span> calls_{};
  std::array<std::size_t, kTracedFibers> open_call_{};
};

/// A number for what each client was answered and what was durable in the end, whenever it was.
[[nodiscard]] std::uint64_t behaviour_of(const History& history);

}  // namespace causalcheck
