#include "harness/json/json_document.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "harness/json/json_slip.h"
#include "harness/json/json_text.h"

namespace causalcheck {
namespace {

using Json = nlohmann::json;

constexpr int kDepthMax = 16;

// nlohmann keeps the last of two members with one name.
class RepeatedMembers {
 public:
  bool operator()(int depth, Json::parse_event_t event, const Json& parsed) {
    if (event == Json::parse_event_t::object_start) names_.emplace_back();
    if (event == Json::parse_event_t::object_end) names_.pop_back();
    if (event == Json::parse_event_t::key) {
      const auto name = parsed.get<std::string>();
      if (!names_.back().insert(name).second && repeated.empty())
        repeated = causalcheck::quoted(name);
    }
    if (depth > kDepthMax) too_deep = true;
    return true;
  }
  std::string repeated{};
  bool too_deep = false;

 private:
  std::vector<std::set<std::string>> names_{};
};

}  // namespace

Attempt<nlohmann::json> parse_json_document(std::string_view text) {
  RepeatedMembers members;
  const auto watch = [&members](int depth, Json::parse_event_t event, Json& parsed) {
    return members(depth, event, parsed);
  };
  Json json = Json::parse(text, watch, /*allow_exceptions=*/false);
  if (json.is_discarded()) {
    const JsonSlip slip = find_json_slip(text).value_or(JsonSlip{1, 1, "it cannot be read"});
    return Refusal::because(
        fmt::format("line {}, column {}: not JSON: {}", slip.line, slip.column, slip.what));
  }
  if (!members.repeated.empty()) {
    return Refusal::because(members.repeated + " appears twice in one object");
  }
  if (members.too_deep) {
    return Refusal::because(fmt::format("is nested more than {} levels deep", kDepthMax));
  }
  return json;
}

}  // namespace causalcheck
