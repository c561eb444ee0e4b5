#pragma once

/// nlohmann's parser and printer, compiled once. A unit that calls `parse` or `dump` itself
/// compiles them again.

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace causalcheck {

/// What `parse_json_or_throw` of json_datum.h falls back on.
[[nodiscard]] nlohmann::json parse_json_slowly(std::string_view text);

/// The result `is_discarded()` if `text` is not JSON. Where the order of members does not matter,
/// `parse_json` of json_datum.h is faster.
[[nodiscard]] nlohmann::ordered_json parse_ordered_json(std::string_view text);

/// One line, unless there is an `indent`. Bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] std::string dump_json(const nlohmann::json& value);
[[nodiscard]] std::string dump_json(const nlohmann::ordered_json& value, int indent = -1);

}  // namespace causalcheck
