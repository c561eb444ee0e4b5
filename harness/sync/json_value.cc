#include "harness/sync/json_value.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "checker/documents/edits.h"
#include "harness/formats/json/json_codec.h"
#include "harness/formats/json/json_document.h"
#include "harness/support/text/words.h"

namespace causalcheck::documents {
namespace {

constexpr std::int64_t kCounterMax = std::int64_t{1} << 53;
constexpr const char* kIdMember = "id";

View nested_view(const JsonValue& json, Shape shape);

/// The entry `key` of a map in a nested document.
Entry nested_member(const std::string& key, const JsonValue& json) {
  const nlohmann::json& value = json.parsed();
  if (value.is_string() && !key.starts_with(kTextKeyPrefix)) return {key, json.text()};
  Shape shape = value.is_array() ? Shape::kList : Shape::kMap;
  if (value.is_string()) shape = Shape::kText;
  if (value.is_number()) shape = Shape::kCounter;
  // No write makes null or a boolean. It is shown as it is, and breaks integrity.
  if (value.is_null() || value.is_boolean()) return {key, dump_json(value)};
  return {key, {}, shape, nested_view(json, shape)};
}

Entry nested_item(const JsonValue& json) {
  if (json.parsed().is_string()) return {json.text()};
  if (!json.parsed().is_object()) return {dump_json(json.parsed())};
  Entry item{{}, {}, Shape::kMap, nested_view(json, Shape::kMap)};
  if (const Entry* const id = entry_at(item.inside, kIdMember)) item.key = id->value;
  std::erase_if(item.inside, [](const Entry& member) { return member.key == kIdMember; });
  return item;
}

View nested_view(const JsonValue& json, Shape shape) {
  if (shape == Shape::kMap) return json.view(Shape::kNested);
  if (shape != Shape::kList) return json.view(shape);
  View view;
  for (const JsonValue& item : json.list(kKeysMax)) view.push_back(nested_item(item));
  return view;
}

/// `object` with the entries of a map.
std::string map_json(JsonObject object, const View& view) {
  for (const Entry& entry : view) {
    entry.container ? object.json(entry.key, view_json(entry.inside, *entry.container))
                    : object.text(entry.key, entry.value);
  }
  return object.str();
}

/// An object could not hold a key twice.
std::string pairs_json(const View& view) {
  nlohmann::json pairs = nlohmann::json::array();
  for (const Entry& entry : view) pairs.push_back(nlohmann::json::array({entry.key, entry.value}));
  return dump_json(pairs);
}

}  // namespace

std::vector<JsonValue> JsonValue::list(std::size_t size_max) const {
  const std::vector<JsonNode> nodes = JsonNode::list(size_max);
  return {nodes.begin(), nodes.end()};
}

View JsonValue::view(Shape shape) const {
  if (shape == Shape::kCounter) return counter_view(signed_number(-kCounterMax, kCounterMax));
  if (shape == Shape::kCustom) return {{dump_json(parsed())}};
  View view;
  if (shape == Shape::kText) {
    const std::string all = text();
    view = text_view(std::string_view(all).substr(0, 4 * (kKeysMax + 1)));
    if (view.size() > kKeysMax) refuse("a text of at most " + counted(kKeysMax, "character"));
  } else if (shape == Shape::kList || shape == Shape::kSet) {
    for (const JsonValue& key : list(kKeysMax)) view.push_back({key.text()});
  } else if (shape == Shape::kMap && parsed().is_array()) {
    for (const JsonValue& row : list(kKeysMax)) {
      const std::vector<JsonValue> pair = row.list(2);
      if (pair.size() == 2) {
        view.push_back({pair[0].text(), pair[1].text()});
      } else {
        row.refuse("a key and its value");
      }
    }
  } else if (!parsed().is_object() || parsed().size() > kKeysMax) {
    refuse("an object of no more than " + grouped(kKeysMax) + " keys");
  } else {
    for (const std::string& key : member_names()) {
      const JsonValue value = (*this)[key];
      view.push_back(shape == Shape::kMap ? Entry{key, value.text()} : nested_member(key, value));
    }
  }
  if (!is_sequence(shape)) std::sort(view.begin(), view.end());
  return view;
}

std::string view_json(const View& view, Shape shape) {
  if (shape == Shape::kMap && std::ranges::adjacent_find(view, {}, &Entry::key) != view.end())
    return pairs_json(view);
  if (shape == Shape::kMap || shape == Shape::kNested) return map_json({}, view);
  if (shape == Shape::kCustom) return text_of(view);
  if (shape == Shape::kCounter) return std::to_string(counter_of(view));
  JsonWriter json;
  if (shape == Shape::kText) {
    json.text(text_of(view));
    return json.take();
  }
  json.open('[');
  for (const Entry& item : view) {
    item.container ? json.raw(map_json(JsonObject().text(kIdMember, item.key), item.inside))
                   : json.text(item.key);
  }
  json.close(']');
  return json.take();
}

Attempt<void> read_json(std::string_view text, const std::function<void(const JsonValue&)>& read) {
  const Attempt<nlohmann::json> json = parse_json_document(text);
  if (!json) return json.error();
  return read_json_node(*json, read);
}

std::string json_list(const std::vector<std::string>& values) {
  return fmt::format("[{}]", fmt::join(values, ","));
}

}  // namespace causalcheck::documents
