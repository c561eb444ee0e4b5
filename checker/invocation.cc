#include "checker/invocation.h"

#include <algorithm>
#include <cmath>

namespace causalcheck {
namespace {

bool is_api_key(const Datum& key) { return key.is_text() || key.is_number(); }

bool is_range_object(const Datum& range) {
  return range.is_object() && std::ranges::all_of(range.members(), [](const auto& member) {
           const auto& [name, value] = member;
           if (name == "reverse") return value.is_boolean();
           if (name == "limit") return value.number() >= 1;
           return (name == "gt" || name == "gte" || name == "lt" || name == "lte") &&
                  is_api_key(value);
         });
}

bool is_write_step(const Datum& step) {
  return (step["op"] == "put" || step["op"] == "delete") && is_api_key(step["key"]);
}

bool is_any_step(const Datum& step) {
  if (step["op"] == "scan") return is_range_object(step["range"]);
  const bool appends = step["op"] == "append" && step["value"].is_text();
  return is_write_step(step) || ((appends || step["op"] == "get") && is_api_key(step["key"]));
}

/// What an argument of this kind has to be; null if `given` is that.
const char* unmet_by(ApiArgument kind, const Datum& given) {
  const auto each = [&given](bool (*fits)(const Datum&)) {
    return given.is_list() && std::ranges::all_of(given.items(), fits);
  };
  const auto unless = [](bool fits, const char* what) { return fits ? nullptr : what; };
  switch (kind) {
    case ApiArgument::kKey:
      return unless(is_api_key(given), "a key");
    case ApiArgument::kAmount:
    case ApiArgument::kMilliseconds:
      return unless(given.is_number() && (kind == ApiArgument::kAmount || given.number() > 0),
                    "a number");
    case ApiArgument::kName:
    case ApiArgument::kSuffix:
    case ApiArgument::kPrefix:
      return unless(given.is_text(), "a string");
    case ApiArgument::kFlag:
      return unless(given.is_boolean(), "true or false");
    case ApiArgument::kBounds:
    case ApiArgument::kDirectedBounds:
    case ApiArgument::kLimitedBounds:
      return unless(is_range_object(given), "an object with gt, gte, lt, lte, reverse or limit");
    case ApiArgument::kKeys:
      return unless(each(is_api_key), "a list of keys");
    case ApiArgument::kValues:
      return unless(!given.items().empty(), "a list of values");
    case ApiArgument::kOffset:
      return unless(given.is_number() || handle_behind(given), "an offset");
    case ApiArgument::kPairs:
      return unless(each([](const Datum& pair) { return is_api_key(pair.at(0)); }),
                    "a list of [key, value] pairs");
    case ApiArgument::kWrites:
    case ApiArgument::kSteps:
      return unless(each(kind == ApiArgument::kWrites ? is_write_step : is_any_step),
                    "a list of steps with op and key");
    default:
      return nullptr;
  }
}

}  // namespace

std::string Invocation::method() const {
  std::string name(row_of(verb).name);
  return way.empty() ? name : name + '.' + way;
}

bool Invocation::uses_results() const {
  return (verb == ApiVerb::kOperation || row_of(verb).is_on_log()) &&
         std::ranges::any_of(arguments.items(),
                             [](const Datum& one) { return handle_behind(one).has_value(); });
}

std::optional<Invocation> invocation_of(std::string_view method, bool is_of_handle) {
  const std::size_t dot = std::min(method.find('.'), method.size());
  const auto* const row = std::ranges::find(kApiVerbs, method.substr(0, dot), &ApiVerbRow::name);
  if (row == kApiVerbs.end()) return std::nullopt;
  const auto verb = static_cast<ApiVerb>(row - kApiVerbs.begin());
  return Invocation{verb == ApiVerb::kCommit && !is_of_handle ? ApiVerb::kCommitRecord : verb,
                    std::string(method.substr(std::min(dot + 1, method.size())))};
}

Datum result_of_handle(std::uint32_t handle) {
  return Datum::of_object({{"$result", Datum::of_number(handle)}});
}

std::optional<std::uint32_t> handle_behind(const Datum& argument) {
  const Datum& handle = argument["$result"];
  if (!handle.is_number()) return std::nullopt;
  return static_cast<std::uint32_t>(std::clamp<double>(handle.number(), 0, UINT32_MAX));
}

std::string problem_with(const Invocation& call) {
  if (!call.on.is_null() && !is_api_key(call.on)) {
    return R"(needs a namespace or the number of a handle as "on")";
  }
  if (!call.arguments.is_list()) return R"(needs a list as "args")";
  const ApiVerbRow& row = row_of(call.verb);
  if (row.group == ApiGroup::kOwn || row.is_record()) return {};
  if (call.verb == ApiVerb::kMaintain && call.arguments.items().size() == 1) {
    const Datum& node = call.arguments.at(0);
    const bool is_id =
        node.is_number() && node.number() >= 0 && node.number() == std::floor(node.number());
    return is_id ? "" : "needs the id of a node as argument 1";
  }
  if (call.arguments.items().size() != row.argument_count()) {
    return "needs " + std::to_string(row.argument_count()) + R"( in its "args")";
  }
  for (std::size_t i = 0; i < row.argument_count(); ++i) {
    if (const char* const what = unmet_by(row.argument(i), call.arguments.at(i))) {
      return "needs " + std::string(what) + " as argument " + std::to_string(i + 1);
    }
  }
  return {};
}

}  // namespace causalcheck
