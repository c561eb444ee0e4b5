#pragma once

#include <string_view>

namespace causalcheck {

/// Ends the Violation::cause of a wrong result that could not be reduced to a small store.
inline constexpr std::string_view kWithManyKeys = ", many keys";

}  // namespace causalcheck
