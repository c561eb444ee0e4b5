#include "adapters/hosts/maelstrom/maelstrom_services.h"

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "adapters/hosts/maelstrom/maelstrom_errors.h"

namespace causalcheck {
namespace {

using nlohmann::json;

// seq-kv is behind by fewer than so many writes.
constexpr std::uint64_t kStatesKept = 32;

json error_body(int code, const std::string& text) {
  return {{"type", "error"}, {"code", code}, {"text", text}};
}

}  // namespace

// A missing field is null, as in Maelstrom.
json MaelstromServices::Store::serve(const json& request, std::uint64_t& at) {
  const auto field = [&request](const char* name) { return request.value(name, json()); };
  const std::string type = request.at("type");
  Versions& versions = keys[field("key").dump()];
  const auto later = versions.upper_bound(at);
  const json* const value = later == versions.begin() ? nullptr : std::prev(later)->second.get();
  const bool creates = type == "write" || (type == "cas" && field("create_if_not_exists") == true);
  if (value == nullptr) {
    if (!creates) return error_body(maelstrom_error::kKeyDoesNotExist, "key does not exist");
  } else if (type == "read") {
    return {{"type", "read_ok"}, {"value", *value}};
  } else if (type == "cas" && *value != field("from")) {
    return error_body(maelstrom_error::kPreconditionFailed,
                      "current value " + value->dump() + " is not " + field("from").dump());
  }
  const json written = field(type == "cas" ? "to" : "value");
  if (value == nullptr || *value != written) {
    if (std::exchange(at, time) != time) return serve(request, at);
    at = ++time;
    versions[at] = std::make_shared<const json>(written);
    while (versions.size() > kStatesKept) versions.erase(versions.begin());
  }
  return {{"type", type + "_ok"}};
}

json MaelstromServices::Store::serve_latest(const json& request) {
  std::uint64_t at = time;
  return serve(request, at);
}

bool MaelstromServices::has(const std::string& name) {
  return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso";
}

json MaelstromServices::answer(const std::string& name, const std::string& client,
                               const json& request, std::uint64_t random) {
  const json type = request.value("type", json());
  if (name == "lin-tso" && type == "ts") return {{"type", "ts_ok"}, {"ts", timestamps_++}};
  if (name == "lin-tso" || (type != "read" && type != "write" && type != "cas")) {
    return error_body(maelstrom_error::kNotSupported, name + " has no " + type.dump());
  }
  if (name == "lin-kv") return linearizable_.serve_latest(request);
  if (name == "seq-kv") {
    std::uint64_t& at = seen_[client];
    at = sequential_.time - random % std::min(sequential_.time - at + 1, kStatesKept);
    return sequential_.serve(request, at);
  }
  Store& replica = replicas_.at(random % 2);
  if (random / 2 % 4 == 0) {
    Store& other = replicas_.at(1 - random % 2);
    const std::string key = request.value("key", json()).dump();
    for (const auto& [time, value] : other.keys[key]) replica.keys[key][time] = value;
    replica.time = std::max(replica.time, other.time);
  }
  json plain = request;
  plain.erase("create_if_not_exists");  // Maelstrom's lww-kv ignores it
  return replica.serve_latest(plain);
}

}  // namespace causalcheck
