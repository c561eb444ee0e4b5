#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace causalcheck {

/// Where a text stops being JSON, and why.
struct JsonSlip {
  std::size_t line = 1;
  std::size_t column = 1;  // in characters, from 1
  std::string what{};      // "a comma too many before }"
  bool is_end = false;     // nothing is wrong but that the text ends there
};

/// The first slip in `text`, which is to be one JSON value; nullopt when there is none. For people
/// who typed it: it names the usual slips, as comments, single quotes and NaN, by their names.
[[nodiscard]] std::optional<JsonSlip> find_json_slip(std::string_view text);

}  // namespace causalcheck
