#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "checker/history.h"
#include "checker/verdict.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

/// One call of a recorded run.
struct ScriptedCall {
  /// A request for several topics is a read of each, and a transaction has one for each step.
  std::vector<Operation> operations{};
  PlannedCall planned{};
  bool in_conflict = false;  // the violation names it, or the message that it wrote

  [[nodiscard]] ClientId client() const { return operations.front().client; }
  [[nodiscard]] Position start() const { return operations.front().start; }
  [[nodiscard]] Position end() const { return operations.back().end; }
  [[nodiscard]] bool writes() const;
  [[nodiscard]] bool meets_fault() const;
  bool operator==(const ScriptedCall&) const = default;
};

/// The calls of a run on threads in their order, as a value that can be changed and then replayed.
using Script = std::vector<ScriptedCall>;

/// The calls of `history`, which is a run of `plan` and has `violation`.
[[nodiscard]] Script script_of(const Plan& plan, const History& history,
                               const Violation& violation);

/// What Runner::replay takes.
struct Recording {
  Plan plan{};
  History history{};
};

/// The run of `plan` and `history` with the calls of `script` in place of its own.
[[nodiscard]] Recording recording_of(const Script& script, const Plan& plan,
                                     const History& history);

/// The calls of the conflict, and those that meet a fault.
[[nodiscard]] Script conflict_of(Script script);

/// Short scripts that may be enough for the conflict, the likeliest first: with one of its faults,
/// with none, with all, and after one more read, which opens a connection or takes a node's turn.
[[nodiscard]] std::vector<Script> cores_of(const Script& script);

/// Without the calls that begin after the last one of `conflict_of`.
[[nodiscard]] Script up_to_conflict(Script script);

/// The same calls, each after the one before has returned.
[[nodiscard]] Script one_by_one(Script script);

/// The calls `times` times, one round after another.
[[nodiscard]] Script several_times(const Script& script, std::size_t times);

}  // namespace causalcheck
