#pragma once

#include <string>
#include <vector>

#include "checker/history.h"

namespace causalcheck {

/// Whether `history` is explained with put, get, key and revision, and not as a log.
[[nodiscard]] bool is_of_key_value_store(const History& history);

/// Every call of a short run on a key-value store, with overlaps, reconnects and faults, and with a
/// mark on the `involved` ones. Empty for any other history.
[[nodiscard]] std::string whole_run_text(const History& history,
                                         const std::vector<OperationIndex>& involved);

}  // namespace causalcheck
