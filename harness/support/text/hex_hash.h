#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// XXH3 of `text` as 16 hex digits.
[[nodiscard]] std::string hex_hash(std::string_view text);

}  // namespace causalcheck
