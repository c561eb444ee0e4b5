#pragma once

#include <vector>

#include "checker/history.h"

namespace causalcheck {

/// The calls that have to work again once all faults have healed: for each method, the last one
/// that had an error or no response, and for `get` that of each key. Calls of handles are left out,
/// and so are those that the store may refuse without a fault.
[[nodiscard]] std::vector<ApiCall> failed_calls(const History& history);

}  // namespace causalcheck
