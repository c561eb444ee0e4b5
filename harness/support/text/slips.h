#pragma once

#include <cstddef>
#include <string_view>

namespace causalcheck {

/// How many slips of the hand make `b` of `a`: a letter too many, too few, another one, or two
/// swapped (the optimal string alignment distance).
[[nodiscard]] std::size_t slips(std::string_view a, std::string_view b);

}  // namespace causalcheck
