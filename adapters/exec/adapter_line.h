#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

namespace causalcheck {

/// A line of an adapter's output, as `parse_json` reads it, but an escape of half a surrogate pair
/// becomes U+FFFD. A store that cuts a UTF-16 string returns such text: that is a wrong value, and
/// not a mistake of the adapter.
[[nodiscard]] nlohmann::json parse_adapter_line(std::string_view line);

}  // namespace causalcheck
