#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/documents/engine.h"

namespace causalcheck::documents {

inline constexpr std::size_t kStepsMax = 2000;
inline constexpr std::uint64_t kDayMs = 86'400'000;

/// One step of a plan. Any list of steps can be run: numbers wrap around what the replica shows,
/// and a step that finds nothing to work on is left out.
struct Step {
  Act act = Act::kFlush;
  std::size_t replica = 0;
  std::optional<std::size_t> peer{};  // of a sync; none: the server
  std::size_t which = 0;  // add, put: the number of the key; delete, move: the index of the entry
  std::size_t at = 0;     // insert, move
  bool refused = false;
  std::optional<std::uint32_t> partly{};  // of a sync: decides what gets through
  std::uint64_t ms = 0;                   // as in Event
  bool operator==(const Step&) const = default;
};

/// Everything that the harness decides in a run.
struct Plan {
  std::string engine{};  // as the command line names it
  std::uint64_t seed = 0;
  Shape shape = Shape::kList;
  std::size_t replicas = 3;
  std::optional<std::set<Guarantee>> claims{};  // in place of the engine's
  std::vector<Step> steps{};
  std::map<std::string, std::string> environment{};  // as Plan::environment of a backend
  bool operator==(const Plan&) const = default;
};

struct PlanOptions {
  std::string engine{};
  std::size_t replicas = 3;
  std::size_t steps = 40;
  Faults faults{};
  std::optional<std::set<Guarantee>> claims{};
  std::map<std::string, std::string> environment{};
};

/// The plan of `seed`. REQUIRES: two replicas or more; `can` has a shape, and the faults.
[[nodiscard]] Plan draw_plan(const PlanOptions& options, const Abilities& can, std::uint64_t seed);

/// Errors: the first thing in `plan` that such an engine cannot do.
[[nodiscard]] Attempt<void> expect_runnable(const Plan& plan, const Abilities& can);

/// "A", "B", ...
[[nodiscard]] std::vector<std::string> replica_names(std::size_t count);

/// The faults in a Step or an Event.
template <class Deed>
[[nodiscard]] Faults faults_in(const Deed& deed) {
  Faults faults;
  if (deed.partly) faults.insert(Fault::kPartialSync);
  if (deed.act == Act::kCrash) faults.insert(Fault::kCrash);
  if (reopens(deed.act) && deed.ms > 0) faults.insert(Fault::kClockBack);
  if (deed.refused) faults.insert(Fault::kRefusal);
  return faults;
}

}  // namespace causalcheck::documents
