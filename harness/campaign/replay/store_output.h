#pragma once

#include <functional>

#include "harness/run/run.h"

namespace causalcheck {

/// Whether `backend` is a table whose code runs in this process.
[[nodiscard]] bool prints_in_this_process(Backend& backend);

/// Fills in History::output for the failure of a table that `report` and `history` describe.
/// `run_again` repeats it on `backend`. There is no output if it does not fail again.
void add_store_output(Backend& backend, const Report& report,
                      const std::function<RunResult()>& run_again, History& history);

}  // namespace causalcheck
