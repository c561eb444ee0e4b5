#pragma once

#include <string>
#include <vector>

#include "harness/report/data_block.h"

namespace causalcheck {

/// The HTML section `calls`, with the calls and faults of each of a table's `runs`.
[[nodiscard]] std::string call_tables(const std::vector<ReportedRun>& runs);

}  // namespace causalcheck
