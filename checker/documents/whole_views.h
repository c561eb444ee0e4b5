#pragma once

#include "checker/documents/judge.h"

namespace causalcheck::documents {

/// Adds to `report` the checks that compare whole views, and so need no model of the merge: reload,
/// idempotence, change-events, the convergence of a fresh replica, and in nested documents and
/// counters the effect of a write on its author's view. `report` has the findings of the model.
void compare_whole_views(const History& history, Report& report);

/// Adds `finding` unless its guarantee broke at that event or before. Findings stay in the order of
/// their events.
void add_finding(Report& report, Finding finding);

}  // namespace causalcheck::documents
