#pragma once

// A targeted run is a short run that tests one thing which ordinary runs have not tested yet. It
// comes on top of the ordinary seeds, and has a seed of its own, so that `--seed` repeats it like
// any other run. Those seeds begin at 9,000,000,000,000,000, and JavaScript can still represent
// them exactly. Code that draws a run asks its plan for the kind and the turn, and never the seed.

#include <cstdint>
#include <optional>
#include <string>

#include "harness/workload/table/kind_table.h"

namespace causalcheck {

struct Target {
  KindOfRun kind = KindOfRun::kTour;
  /// Of kEachFault. Without one, the run has all of `faults_of_one_run`.
  std::optional<FaultKind> fault{};

  /// The name under which checkpoints count its runs: "map", "crash".
  [[nodiscard]] std::string name() const;
  bool operator==(const Target&) const = default;
};

/// The seed of the run `number` for `target`, in a campaign that begins with the seed `base`.
[[nodiscard]] std::uint64_t targeted_seed(const Target& target, std::uint64_t number,
                                          std::uint64_t base);
/// None for an ordinary seed.
[[nodiscard]] std::optional<Target> target_of(std::uint64_t seed);

/// As draw_plan. The plan of a targeted seed is short, has its kind and its turn, and arms exactly
/// the faults of its target. So does that of any seed if the options name such a kind.
[[nodiscard]] Plan draw_run(const PlanOptions& options, std::uint64_t seed);

/// Whether `kind` comes only as a long fault. Ordinary seeds take those in turn.
[[nodiscard]] bool is_left_to_long_faults(const PlanOptions& options, FaultKind kind);
/// The requested faults that one script can have together.
[[nodiscard]] FaultSet faults_of_one_run(const PlanOptions& options);

}  // namespace causalcheck
