#pragma once

#include "checker/model/table_offer.h"
#include "harness/workload/plan/plan.h"
#include "harness/workload/table/api_menu.h"
#include "harness/workload/table/kind_table.h"

namespace causalcheck {

/// The most calls that a script is drawn with, beside its final reads and faults.
inline constexpr std::size_t kDrawnCallsMax = kScriptEntriesMax / 16;

/// Gives `plan` a script of calls from `menu`, with faults of the kinds that it has armed. A plan
/// that names no kind, or one that `menu` cannot have, gets any short script and its name.
/// Returns the number of keys that the script draws from.
std::size_t draw_api_script(const PlanOptions& options, const ApiMenu& menu, Plan& plan);

}  // namespace causalcheck
