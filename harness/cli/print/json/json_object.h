#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

namespace causalcheck::cli {

/// `members` as the text of the one object that a command prints with --json (docs/spec/json.md):
/// before them stand the version of that format and the program's. Ends with a newline.
[[nodiscard]] std::string json_object(nlohmann::ordered_json members);

/// What is printed where there is no answer at all: the verdict "unknown" and the error.
[[nodiscard]] std::string error_to_json(std::string_view text);

}  // namespace causalcheck::cli
