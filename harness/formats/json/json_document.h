#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "harness/support/refusal.h"

namespace causalcheck {

/// The one JSON value that `text`, a file of its own, is. For files that people write by hand, so
/// nothing is guessed: of two members with one name neither counts.
///
/// Errors: "line 3, column 5: not JSON: a comma too many before }"; a name that stands twice in one
/// object; more than 16 levels.
[[nodiscard]] Attempt<nlohmann::json> parse_json_document(std::string_view text);

}  // namespace causalcheck
