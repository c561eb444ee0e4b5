#pragma once

#include <set>
#include <string>

// The environment variables that `--env` or a saved plan has named in this process.
namespace causalcheck {

void note_given_variable(const std::string& name);
[[nodiscard]] std::set<std::string> given_variables();

}  // namespace causalcheck
