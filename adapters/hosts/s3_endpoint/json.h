#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace causalcheck::s3 {

/// A value of a store keeps the order of its members on the way through.
using Json = nlohmann::ordered_json;

/// A key may be any bytes.
inline std::string line_of(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

/// Null unless `json` is an object that has this member.
inline const Json& member(const Json& json, const char* name) {
  static const Json kNull;
  const auto found = json.find(name);
  return found == json.end() ? kNull : *found;
}

/// Empty unless it is a string.
inline std::string text_of(const Json& json) {
  return json.is_string() ? json.get<std::string>() : "";
}

}  // namespace causalcheck::s3
