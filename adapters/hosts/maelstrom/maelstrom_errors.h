#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

/// The errors of Maelstrom's protocol.
namespace causalcheck::maelstrom_error {

inline constexpr int kNotSupported = 10;
inline constexpr int kKeyDoesNotExist = 20;
inline constexpr int kPreconditionFailed = 22;

/// The Go library leaves out the code 0, a timeout.
[[nodiscard]] int code_of(const nlohmann::json& error);

[[nodiscard]] std::string text_of(const nlohmann::json& error);

/// False for a success, and for an error that only says that a register is missing or differs.
[[nodiscard]] bool is_failure(const nlohmann::json& request, const nlohmann::json& response);

}  // namespace causalcheck::maelstrom_error
