#pragma once

#include <cstddef>
#include <cstdint>

#include "harness/workload/table/call_draws.h"

// A long life makes one store old and keeps it full (docs/reference/tables.md#long-lives).
//
// Short runs never empty a node of a tree, or compact a deep level. So a life fills its store, and
// then goes through rounds. In each, every verb works on windows of adjacent keys, and a stretch of
// the store is rewritten, or drained and filled again. Snapshots and cursors last for many rounds.

namespace causalcheck {

inline constexpr std::uint32_t kLifeScaleMax = 3;

/// From 0 to kLifeScaleMax. Each scale has five times the keys of the one before, and is rarer.
[[nodiscard]] std::uint32_t life_scale_of(std::uint64_t seed);

/// What writes the script of one run.
struct ScriptDraws {
  ShapeDraws& draws;
  ArgumentDraws& arguments;
  FaultDraws& faults;
  MethodDraws& methods;
  CallDraws& calls;
  const ApiMenu& menu;
  Plan& plan;
};

/// Chooses keys, values and methods, and appends a life to the script. It ends with reads of the
/// whole store. `menu` has put and get.
void add_life(const ScriptDraws& with, const Variety& variety);

}  // namespace causalcheck
