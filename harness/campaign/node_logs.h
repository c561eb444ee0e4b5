#pragma once

#include "harness/campaign/campaign.h"

namespace causalcheck {

/// Notes the last lines that the nodes of a network have logged, where the run was saved with logs.
void add_node_log_notes(FoundViolation& found);

}  // namespace causalcheck
