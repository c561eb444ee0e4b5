#include "adapters/hosts/maelstrom/maelstrom_services.h"

#include <nlohmann/json.hpp>

namespace causalcheck {
namespace {

using nlohmann::json;

json error_body(int code, const std::string& text) {
  return {{"type", "error"}, {"code", code}, {"text", text}};
}

json answer_of_store(std::map<std::string, std::string>& store, const json& request) {
  const json& type = request.at("type");
  const auto found = store.find(request.at("key").dump());
  const bool is_missing = found == store.end();
  if (type == "write") {
    store[request.at("key").dump()] = request.at("value").dump();
    return {{"type", "write_ok"}};
  }
  if (is_missing && (type == "read" || !request.value("create_if_not_exists", false))) {
    return error_body(maelstrom_error::kKeyDoesNotExist, "no such key");
  }
  if (type == "read") return {{"type", "read_ok"}, {"value", json::parse(found->second)}};
  if (!is_missing && json::parse(found->second) != request.at("from")) {
    return error_body(maelstrom_error::kPreconditionFailed, "the value is " + found->second);
  }
  store[request.at("key").dump()] = request.at("to").dump();
  return {{"type", "cas_ok"}};
}

}  // namespace

bool MaelstromServices::has(const std::string& name) {
  return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso";
}

json MaelstromServices::answer(const std::string& name, const json& request) {
  try {
    const json& type = request.at("type");
    if (name == "lin-tso" && type == "ts") return {{"type", "ts_ok"}, {"ts", timestamps_++}};
    if (name != "lin-tso" && (type == "read" || type == "write" || type == "cas")) {
      return answer_of_store(stores_[name], request);
    }
    return error_body(maelstrom_error::kNotSupported, name + " has no " + type.dump());
  } catch (const json::exception& error) {
    return error_body(maelstrom_error::kMalformedRequest, error.what());
  }
}

}  // namespace causalcheck
