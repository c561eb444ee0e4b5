#pragma once

#include <chrono>

namespace causalcheck {

/// The default `shrink_time` of a test, which shrinks for as long as that gains. The nanosecond
/// tells it from ten seconds that a test has set as its limit.
inline constexpr std::chrono::nanoseconds kDefaultShrinkTime =
    std::chrono::seconds(10) + std::chrono::nanoseconds(1);

}  // namespace causalcheck
