#pragma once

#include "harness/workload/plan/call_script.h"
#include "harness/workload/table/api_menu.h"
#include "harness/workload/table/argument_draws.h"

namespace causalcheck {

/// Adds calls that show whether writes have any effect in a store whose reads may be stale. Each
/// key of `arguments` gets one verb. Final reads have to follow.
///
/// A write may legally lose against a value that has not reached all replicas. So it is made three
/// times, and the last one follows a read that waits for the effect as long as replicas may lag. A
/// correct store hardly ever needs that time.
void add_effect_probes(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                       CallScript& script);

/// Puts some keys, and then overwrites or deletes each of them once, by a verb of its own. Both
/// halves have the same number of calls.
void add_overwrites(const ApiMenu& menu, ShapeDraws& draws, ArgumentDraws& arguments,
                    CallScript& script);

}  // namespace causalcheck
