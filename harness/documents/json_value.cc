#include "harness/documents/json_value.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "harness/json/json_document.h"
#include "harness/text/words.h"

namespace causalcheck::documents {

std::vector<JsonValue> JsonValue::list(std::size_t size_max) const {
  const std::vector<JsonNode> nodes = JsonNode::list(size_max);
  return {nodes.begin(), nodes.end()};
}

View JsonValue::view(Shape shape) const {
  View view;
  if (shape != Shape::kMap) {
    for (const JsonValue& key : list(kKeysMax)) view.push_back({key.text()});
  } else if (!parsed().is_object() || parsed().size() > kKeysMax) {
    refuse("an object of no more than " + grouped(kKeysMax) + " keys");
  } else {
    for (const std::string& key : member_names()) view.push_back({key, (*this)[key].text()});
  }
  if (shape != Shape::kList) std::sort(view.begin(), view.end());
  return view;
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
