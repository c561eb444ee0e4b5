#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

namespace causalcheck {

/// The error codes of Maelstrom's protocol that have a meaning here.
namespace maelstrom_error {
inline constexpr int kNotSupported = 10;
inline constexpr int kMalformedRequest = 12;
inline constexpr int kKeyDoesNotExist = 20;
inline constexpr int kPreconditionFailed = 22;
}  // namespace maelstrom_error

/// The stores that Maelstrom runs for its nodes. All are linearizable here, which the weaker ones
/// may be.
class MaelstromServices {
 public:
  [[nodiscard]] static bool has(const std::string& name);
  /// The body of the response, without `in_reply_to`.
  [[nodiscard]] nlohmann::json answer(const std::string& name, const nlohmann::json& request);

 private:
  std::map<std::string, std::map<std::string, std::string>> stores_{};  // keys and values as JSON
  std::int64_t timestamps_ = 0;
};

}  // namespace causalcheck
