#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace causalcheck {

/// Turns the object `plan` of version 1 into one of version 2. Returns a clause which says so, and
/// names what the plan asked for that no run does any more. What is malformed is left to the
/// reader.
[[nodiscard]] std::string upgrade_plan(nlohmann::json& plan);

}  // namespace causalcheck
