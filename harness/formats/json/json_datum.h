#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "checker/datum.h"

namespace causalcheck {

inline constexpr int kDatumDepthMax = 64;
/// What stands for a list or object that is nested more deeply.
[[nodiscard]] Datum note_of_depth();

[[nodiscard]] Datum datum_of(const nlohmann::json& json);
[[nodiscard]] nlohmann::json json_of_datum(const Datum& datum);

/// Several times as fast as by way of `datum_of`. Null if `text` is no JSON, is nested too deeply
/// or has an integer beyond 64 bits.
[[nodiscard]] Datum parse_datum(std::string_view text);
/// Throws nlohmann::json::exception if `text` is not JSON. Several times as fast as nlohmann's
/// parser.
[[nodiscard]] nlohmann::json parse_json_or_throw(std::string_view text);
/// The same, but the result `is_discarded()` if `text` is not JSON.
[[nodiscard]] nlohmann::json parse_json(std::string_view text);

}  // namespace causalcheck
