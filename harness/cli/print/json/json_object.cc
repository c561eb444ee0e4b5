#include "harness/cli/print/json/json_object.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "checker/verdict.h"
#include "harness/formats/json/json_codec.h"
#include "harness/support/version.h"

namespace causalcheck::cli {
namespace {

using Json = nlohmann::ordered_json;

// Members are added without a new number; one that goes or changes its meaning needs one.
constexpr int kFormat = 1;

}  // namespace

std::string json_object(Json members) {
  Json whole{{"format", kFormat}, {"version", program_version()}};
  for (auto& [name, value] : members.items()) whole[name] = std::move(value);
  return dump_json(whole, 2) + '\n';
}

std::string error_to_json(std::string_view text) {
  return json_object({{"verdict", to_string(Verdict::kUnknown)}, {"error", {{"text", text}}}});
}

}  // namespace causalcheck::cli
