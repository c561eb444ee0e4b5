#include "harness/json/json_datum.h"

#include <simdjson.h>

#include <nlohmann/json.hpp>

namespace causalcheck {
namespace {

constexpr int kDatumDepthMax = 64;

Datum datum_at(const nlohmann::json& json, int depth) {
  if (json.is_string()) return {json.get_ref<const std::string&>()};
  if (json.is_boolean()) return Datum::of_boolean(json.get<bool>());
  if (json.is_number()) return Datum::of_number(json.get<double>());
  if (!json.is_structured()) return {};
  if (depth >= kDatumDepthMax) return Datum::of_object({{"$", "nested too deeply"}});
  if (json.is_array()) {
    std::vector<Datum> items;
    items.reserve(json.size());
    for (const nlohmann::json& item : json) items.push_back(datum_at(item, depth + 1));
    return Datum::of_list(std::move(items));
  }
  Datum::Members members;
  for (const auto& item : json.items()) {
    members.emplace_back(item.key(), datum_at(item.value(), depth + 1));
  }
  return Datum::of_object(std::move(members));
}

Datum datum_in(simdjson::dom::element json) {
  if (json.is_string()) return std::string(json.get_string().value_unsafe());
  if (json.is_null()) return {};
  if (json.is_bool()) return Datum::of_boolean(json.get_bool().value_unsafe());
  if (json.is_number()) return Datum::of_number(json.get_double().value_unsafe());
  if (json.is_array()) {
    const simdjson::dom::array array = json.get_array().value_unsafe();
    std::vector<Datum> items;
    items.reserve(array.size());
    for (const simdjson::dom::element item : array) items.push_back(datum_in(item));
    return Datum::of_list(std::move(items));
  }
  const simdjson::dom::object object = json.get_object().value_unsafe();
  Datum::Members members;
  members.reserve(object.size());
  for (const auto [name, value] : object) members.emplace_back(name, datum_in(value));
  return Datum::of_object(std::move(members));
}

}  // namespace

Datum parse_datum(std::string_view text) {
  thread_local simdjson::dom::parser parser;
  if (parser.capacity() == 0 && parser.allocate(text.size(), kDatumDepthMax) != simdjson::SUCCESS) {
    return {};
  }
  simdjson::dom::element json;
  const bool is_valid = parser.parse(text.data(), text.size()).get(json) == simdjson::SUCCESS;
  return is_valid ? datum_in(json) : Datum();
}

Datum datum_of(const nlohmann::json& json) { return datum_at(json, 0); }

nlohmann::json json_of_datum(const Datum& datum) {
  return datum.is_text() ? nlohmann::json(datum.text())
                         : nlohmann::json::parse(datum.json(), nullptr, false);
}

}  // namespace causalcheck
