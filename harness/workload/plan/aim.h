#pragma once

// An aimed run is a short run that tests one thing which random runs have not tested yet. Its aim
// is part of its seed, so that the seed alone repeats it, like any other run. The aimed seeds begin
// at 9,000,000,000,000,000, and JavaScript can still represent them exactly.

#include <cstdint>
#include <optional>
#include <string>

#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// These are behaviours of the harness's own clients, and do not reach a request.
inline constexpr FaultSet kFaultsOfClients{FaultKind::kOffline, FaultKind::kRestartClient};

struct Aim {
  enum class Goal : std::uint8_t {
    // Each of these calls all methods of one family. Families cannot share a run.
    kMap,
    kCounters,
    kNamespaces,
    kQueue,
    kWatches,
    kOperations,

    kFaults,  // all of `faults_of_one_run`
    kOneFault,
    kOptions,  // the next choice of each of the store's options
    kRaces,
    kChains,
    kTransactions,
    kCascade,
    kSmallProgram,  // of a simulated table; a campaign makes many
    kNoFaults,      // the same of a store in a folder, whose other runs are slow
    kRangeDelete,   // of many keys; `attempt` chooses the method
  };
  Goal goal = Goal::kMap;
  FaultKind fault = FaultKind::kDelay;  // of kOneFault
  std::uint32_t attempt = 0;            // the number of earlier runs with this aim, below 100

  /// The name under which checkpoints count its runs: "map", "crash".
  [[nodiscard]] std::string name() const;
  [[nodiscard]] bool is_at_faults() const {
    return goal == Goal::kFaults || goal == Goal::kOneFault;
  }
  [[nodiscard]] bool is_at_methods() const {
    return goal < Goal::kFaults || goal == Goal::kOptions;
  }
  [[nodiscard]] bool is_at_client_faults() const {
    return goal == Goal::kOneFault && kFaultsOfClients.contains(fault);
  }
  bool operator==(const Aim&) const = default;
};

/// A seed with this aim. Its random choices depend on the last nine digits of `base`.
[[nodiscard]] std::uint64_t aimed_seed(const Aim& aim, std::uint64_t base);
/// None for an ordinary seed.
[[nodiscard]] std::optional<Aim> aim_of(std::uint64_t seed);
[[nodiscard]] inline bool is_small_program(std::uint64_t seed) {
  const std::optional<Aim> aim = aim_of(seed);
  return aim && aim->goal == Aim::Goal::kSmallProgram;
}
/// The seed of the run `number` with this goal, in a campaign that begins with the seed `base`.
[[nodiscard]] std::uint64_t numbered_seed(Aim::Goal goal, std::uint64_t number, std::uint64_t base);

/// Whether `kind` comes only as a long fault. Ordinary seeds take those in turn.
[[nodiscard]] bool is_left_to_long_faults(const PlanOptions& options, FaultKind kind);
/// The requested faults that one script can have together.
[[nodiscard]] FaultSet faults_of_one_run(const PlanOptions& options);

/// Makes a drawn plan short, and arms exactly the faults of `aim`.
void aim_plan(const PlanOptions& options, const Aim& aim, Plan& plan);

}  // namespace causalcheck
