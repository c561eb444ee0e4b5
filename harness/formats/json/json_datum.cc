#include "harness/formats/json/json_datum.h"

#include <simdjson.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "harness/formats/json/json_codec.h"

namespace causalcheck {
namespace {

Datum datum_at(const nlohmann::json& json, int depth) {
  if (json.is_string()) return {json.get_ref<const std::string&>()};
  if (json.is_boolean()) return Datum::of_boolean(json.get<bool>());
  if (json.is_number()) return Datum::of_number(json.get<double>());
  if (!json.is_structured()) return {};
  if (depth >= kDatumDepthMax) return note_of_depth();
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
  if (json.is_string()) return Datum::of_text(json.get_string().value_unsafe());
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

nlohmann::json json_in(simdjson::dom::element json) {
  if (json.is_string()) return json.get_string().value_unsafe();
  if (json.is_bool()) return json.get_bool().value_unsafe();
  if (json.is_uint64()) return json.get_uint64().value_unsafe();
  if (json.is_int64()) return json.get_int64().value_unsafe();
  if (json.is_number()) return json.get_double().value_unsafe();
  nlohmann::json made;
  if (json.is_array()) {
    made = nlohmann::json::array();
    const simdjson::dom::array array = json.get_array().value_unsafe();
    for (const simdjson::dom::element item : array) made.push_back(json_in(item));
  } else if (json.is_object()) {
    made = nlohmann::json::object();
    const simdjson::dom::object object = json.get_object().value_unsafe();
    for (const auto [name, value] : object) made[std::string(name)] = json_in(value);
  }
  return made;
}

/// It is valid until this thread parses another text.
std::optional<simdjson::dom::element> parse_element(std::string_view text) {
  thread_local simdjson::dom::parser parser;
  if (parser.capacity() == 0 && parser.allocate(text.size(), kDatumDepthMax) != simdjson::SUCCESS) {
    return std::nullopt;
  }
  simdjson::dom::element json;
  if (parser.parse(text.data(), text.size()).get(json) != simdjson::SUCCESS) return std::nullopt;
  return json;
}

}  // namespace

Datum parse_datum(std::string_view text) {
  const auto json = parse_element(text);
  return json ? datum_in(*json) : Datum();
}

nlohmann::json parse_json_or_throw(std::string_view text) {
  // The quick parser keeps many times the room of its longest text.
  constexpr std::size_t kQuickBytesMax = 4U << 20U;
  const auto json = text.size() <= kQuickBytesMax ? parse_element(text) : std::nullopt;
  return json ? json_in(*json) : parse_json_slowly(text);
}

nlohmann::json parse_json(std::string_view text) {
  try {
    return parse_json_or_throw(text);
  } catch (const nlohmann::json::exception&) {
    return nlohmann::json::value_t::discarded;
  }
}

Datum note_of_depth() { return Datum::of_object({{"$", "nested too deeply"}}); }

Datum datum_of(const nlohmann::json& json) { return datum_at(json, 0); }

nlohmann::json json_of_datum(const Datum& datum) {
  if (datum.is_text()) return datum.text();
  if (datum.is_null()) return nullptr;
  if (!datum.is_list() && !datum.is_object()) return parse_json(datum.json());
  nlohmann::json json = datum.is_list() ? nlohmann::json::array() : nlohmann::json::object();
  for (const Datum& item : datum.items()) json.push_back(json_of_datum(item));
  for (const auto& [name, member] : datum.members()) json[name] = json_of_datum(member);
  return json;
}

}  // namespace causalcheck
