#pragma once

#include "harness/workload/table/kind_table.h"
#include "harness/workload/table/life_draws.h"

// Runs at the sizes and counts that random calls hardly reach, and at which a format breaks: the
// end of a block, a value of over 1 MiB, the 10th and the 100th file. One client writes, has the
// store recover, and reads.

namespace causalcheck {

/// Appends the calls of a run whose `kind` is at scale. A script of KindOfRun::kSizes consists of
/// sections, each of which makes all its writes before its reads, and ends with a read.
void add_run_at_scale(KindOfRun kind, const ScriptDraws& with);

}  // namespace causalcheck
