#pragma once

#include "harness/workload/plan/plan.h"
#include "harness/workload/survey/trials.h"
#include "harness/workload/table/api_menu.h"

// Trials within the limits that the survey has found, so that they have to pass the checker.
// `empty` is a plan without a script.

namespace causalcheck {

/// Finds out which verbs the transactions and snapshots of `menu` list, by calling all of them.
void survey_handles(ApiMenu& menu, const Plan& empty, Trials& trials);

/// Has every reading verb meet every kind of key and value, which a slow store would not reach in
/// its few random runs.
void try_all_reads(const ApiMenu& menu, const Variety& variety, const Plan& empty, Trials& trials);

}  // namespace causalcheck
