#pragma once

#include "harness/campaign/runner_report.h"

namespace causalcheck {

/// How the adapter programs of this process have failed at their exit, where no test runner has a
/// report of its own. Such a failure belongs to no run, so the campaign takes it from here.
inline RunnerReport adapter_exits;

}  // namespace causalcheck
