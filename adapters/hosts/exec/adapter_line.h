#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace causalcheck {

/// A line of JSON with U+FFFD for each escape of half a surrogate pair. A store that cuts a UTF-16
/// string returns such text: that is a wrong value, and not a mistake of the adapter.
[[nodiscard]] std::string without_lone_surrogates(std::string_view line);

/// A line of an adapter's output, as `parse_json` reads it after that replacement.
[[nodiscard]] nlohmann::json parse_adapter_line(std::string_view line);

}  // namespace causalcheck
