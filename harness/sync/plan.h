#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/sync/engine.h"

namespace causalcheck::documents {

inline constexpr std::size_t kStepsMax = 2000;  // each character of a text counts as one
inline constexpr std::size_t kEndingStepsMax = 16;
inline constexpr std::uint32_t kDuringMax = 1000;
inline constexpr std::size_t kPathKeysMax = 4;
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
  /// Of a write in a nested document: a key in each map, and in each list a number that chooses
  /// among the maps in it.
  Path path{};
  std::optional<Shape> makes{};  // insert, put: an empty container in place of a string
  std::size_t length = 1;        // insert, delete: characters of a text
  bool astral = false;           // insert: characters that are surrogate pairs in UTF-16
  std::int64_t by = 0;           // increment
  /// Of a write: the next one shares its transaction. An engine without any leaves it out.
  bool more = false;
  Route via = Route::kSync;  // resend, replace; a sync, if the replica has no such export
  /// Of a write that follows a sync of its replica, or another such write: it is made during that
  /// sync, after so many milliseconds, or between peers after so many turns. Of a restart or a
  /// crash: the next step is taken while the replica still loads, if it is one that can be.
  std::optional<std::uint32_t> during{};
  std::string edit{};  // its name, in a custom document; `which` decides what it picks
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
  std::vector<Step> ending{};                        // after the final sync; each may_follow_quiet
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

/// The plan of `seed`. REQUIRES: two replicas or more; `can` has the faults, and a shape that is
/// not a custom one without edits.
[[nodiscard]] Plan draw_plan(const PlanOptions& options, const Abilities& can, std::uint64_t seed);

/// Errors: the first thing in `plan` that such an engine cannot do.
[[nodiscard]] Attempt<void> expect_runnable(const Plan& plan, const Abilities& can);

/// Whether such a document has a write that depends on nothing that is stored.
constexpr bool can_write_unloaded(Shape shape) {
  return shape == Shape::kSet || shape == Shape::kMap || shape == Shape::kCounter;
}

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
