#include "harness/cli/options/given_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "harness/support/given_variables.h"
#include "harness/support/text/shell_word.h"

namespace causalcheck::cli {
namespace {

std::string without_users_value(const std::string& assignment) {
  const std::size_t equals = assignment.find('=');
  if (equals == std::string::npos) return assignment;
  const std::string name = assignment.substr(0, equals);
  return variable_flag(name, recorded_value(name, assignment.substr(equals + 1)));
}

}  // namespace

std::string given_flags(const CLI::App& command, const std::vector<std::string>& left_out) {
  std::string flags;
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name();
    if (option->get_positional() || std::ranges::contains(left_out, name)) continue;
    for (const std::string& value : option->results()) {
      flags += ' ' + name;
      if (option->get_items_expected_max() == 0) continue;
      flags += ' ' + shell_word(name == "--env" ? without_users_value(value) : value);
    }
  }
  return flags;
}

}  // namespace causalcheck::cli
