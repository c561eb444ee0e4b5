#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// Decodes a part of a URL: "a%40b" gives "a@b". A '%' that begins no escape stays.
[[nodiscard]] std::string without_percent_escapes(std::string_view text);

}  // namespace causalcheck
