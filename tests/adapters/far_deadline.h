#pragma once

#include <chrono>

namespace causalcheck {

/// For calls whose deadline is not what is tested.
inline constexpr std::chrono::seconds kFar{10};

}  // namespace causalcheck
