#pragma once

#include <cstddef>
#include <span>

#include "checker/history.h"

namespace causalcheck {

/// Whether its result may have many of the store's values.
[[nodiscard]] bool is_listing(const ApiCall& call);

/// How many of those fit into an adapter's response, if each returns all that `calls` write.
[[nodiscard]] std::size_t listings_per_request(std::span<const ApiCall> calls);

}  // namespace causalcheck
