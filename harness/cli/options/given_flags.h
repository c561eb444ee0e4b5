#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

namespace causalcheck::cli {

/// The flags that `command` was given, except `left_out`, each after a space and quoted for a
/// shell. Of a variable in --env, only the name is repeated.
[[nodiscard]] std::string given_flags(const CLI::App& command,
                                      const std::vector<std::string>& left_out);

}  // namespace causalcheck::cli
