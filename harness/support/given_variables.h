#pragma once

#include <set>
#include <string>
#include <string_view>

#include "harness/support/result.h"

// The environment variables that `--env` or a saved plan has named in this process. Plans have the
// values of CausalCheck's own variables, and only the names of the user's.
namespace causalcheck {

void note_given_variable(const std::string& name);
[[nodiscard]] std::set<std::string> given_variables();

/// Whether the value may be a key, although the variable has no telling name. Paths and short words
/// occur in too much other output.
[[nodiscard]] bool may_be_key(std::string_view name, std::string_view value);

/// What a plan holds for this variable.
[[nodiscard]] std::string recorded_value(const std::string& name, const std::string& value);
/// The value for a run of a plan that holds `recorded`. Errors: kRejected if it is not set here.
[[nodiscard]] Result<std::string> value_for_replay(const std::string& name,
                                                   const std::string& recorded);
/// For `--env`: "NAME", or "NAME=value" for one of CausalCheck's own.
[[nodiscard]] std::string variable_flag(const std::string& name, const std::string& recorded);

}  // namespace causalcheck
