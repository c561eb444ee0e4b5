#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/api_menu.h"

namespace causalcheck {

/// Whether an argument of an operation with this kind is the result of another call.
[[nodiscard]] bool is_result_kind(const Datum& kind);

/// A drawn call leaves its offsets and such arguments open, as `result_of_handle(0)`. This points
/// each at an earlier call, adds the calls of the user's generators, and drops a call for which
/// there is no result yet.
void link_results(const ApiMenu& menu, ShapeDraws& draws, CallScript& script);

}  // namespace causalcheck
