#pragma once

#include "harness/api/api_menu.h"
#include "harness/plan/plan.h"

namespace causalcheck {

/// Whether few of a table's calls can overlap in its store.
[[nodiscard]] bool is_synchronous(const Datum& offer);

/// Whether `plan`, as draw_plan made it, stays a cascade although the store has `menu`.
[[nodiscard]] bool stays_a_cascade(const Plan& plan, const ApiMenu& menu);

}  // namespace causalcheck
