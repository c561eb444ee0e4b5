#pragma once

#include <string>
#include <vector>

#include "harness/report/data_block.h"

namespace causalcheck {

/// The HTML section `disk`: for each power loss of `runs` a column for each file, with its writes
/// and syncs in their order. Empty if there was none.
[[nodiscard]] std::string power_loss_tables(const std::vector<ReportedRun>& runs);

/// Those that were saved in the folder of an artifact; null if it has none.
[[nodiscard]] Datum power_losses_in(const std::string& folder);

}  // namespace causalcheck
