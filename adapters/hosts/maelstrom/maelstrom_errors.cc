#include "adapters/hosts/maelstrom/maelstrom_errors.h"

#include <nlohmann/json.hpp>

namespace causalcheck::maelstrom_error {

int code_of(const nlohmann::json& error) {
  const nlohmann::json code = error.value("code", nlohmann::json());
  return code.is_number_integer() ? code.get<int>() : 0;
}

std::string text_of(const nlohmann::json& error) {
  const nlohmann::json text = error.value("text", nlohmann::json());
  return "error " + std::to_string(code_of(error)) +
         (text.is_string() ? ": " + text.get<std::string>() : "");
}

bool is_failure(const nlohmann::json& request, const nlohmann::json& response) {
  if (response.at("type") != "error") return false;
  const int code = code_of(response);
  if (request.at("type") == "cas") return code != kKeyDoesNotExist && code != kPreconditionFailed;
  return request.at("type") != "read" || !request.contains("key") || code != kKeyDoesNotExist;
}

}  // namespace causalcheck::maelstrom_error
