#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {

/// What a script may ask of a store.
struct FolderVerbs {
  bool deletes = false;
  bool maintains = false;
};

/// About `length` writes to a few keys, one after another and with their values spelled out, and
/// then the final reads.
[[nodiscard]] CallScript draw_short_script(ShapeDraws& draws, FolderVerbs verbs,
                                           std::uint32_t length);

/// `script` with an I/O error at every third write, now and then one of `cuts`, and reads after
/// them.
[[nodiscard]] CallScript with_io_errors(const CallScript& script, FaultSet cuts, ShapeDraws& draws);

/// Writes hundreds or thousands of keys, goes on changing them through some `faults`, and reads
/// all.
[[nodiscard]] CallScript draw_aging_script(ShapeDraws& draws, FolderVerbs verbs, FaultSet faults);

/// Makes `plan` one that runs `script`, and arms `faults`.
void use_script(CallScript script, FaultSet faults, Plan& plan);

}  // namespace causalcheck
