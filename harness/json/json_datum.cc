#include "harness/json/json_datum.h"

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

}  // namespace

Datum datum_of(const nlohmann::json& json) { return datum_at(json, 0); }

nlohmann::json json_of_datum(const Datum& datum) {
  return datum.is_text() ? nlohmann::json(datum.text())
                         : nlohmann::json::parse(datum.json(), nullptr, false);
}

}  // namespace causalcheck
