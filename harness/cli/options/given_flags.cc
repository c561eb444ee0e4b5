#include "harness/cli/options/given_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "harness/support/text/shell_word.h"

namespace causalcheck::cli {

std::string given_flags(const CLI::App& command, const std::vector<std::string>& left_out) {
  std::string flags;
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name();
    if (option->get_positional() || std::ranges::contains(left_out, name)) continue;
    for (const std::string& value : option->results()) {
      flags += ' ' + name;
      if (option->get_items_expected_max() == 0) continue;
      flags += ' ' + shell_word(name == "--env" ? value.substr(0, value.find('=')) : value);
    }
  }
  return flags;
}

}  // namespace causalcheck::cli
