#pragma once

#include <vector>

#include "checker/model/table_offer.h"

namespace causalcheck {

/// A put; or an enqueue, and the drain that takes it back; or one of the user's own operations.
[[nodiscard]] std::vector<ApiCall> probing_calls(const TableOffer& offer);

}  // namespace causalcheck
