#include "harness/cli/help.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <vector>

#include "harness/cli/output.h"
#include "harness/cli/terminal.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/version.h"

namespace causalcheck::cli {
namespace {

constexpr std::size_t kNamesWidth = 26;  // of the column with options and commands
constexpr std::size_t kWidthMin = 20;

std::size_t begin_of_text(std::string_view line) {
  return std::min(line.find_first_not_of(' '), line.size());
}

/// Where what does not fit on `line` goes on.
std::size_t second_column(std::string_view line, std::size_t width) {
  const std::size_t begin = begin_of_text(line);
  const std::size_t gap = line.find("  ", begin);
  if (gap != std::string_view::npos) {
    const std::size_t column = line.find_first_not_of(' ', gap);
    if (column != std::string_view::npos && column <= width / 2) return column;
  }
  return begin == 0 ? 0 : begin + 2;
}

void add_line(std::string& out, std::string_view line, std::size_t width) {
  const std::size_t next = second_column(line, width);
  while (line.size() > width) {
    std::size_t at = line.rfind(' ', width);
    if (at == std::string_view::npos || at <= begin_of_text(line)) {
      at = line.find(' ', std::max(width, begin_of_text(line)));  // one long word
      if (at == std::string_view::npos) break;
    }
    const std::string_view head = line.substr(0, at);
    out += head.substr(0, head.find_last_not_of(' ') + 1);
    out += '\n';
    line.remove_prefix(std::min(line.find_first_not_of(' ', at), line.size()));
    if (line.empty()) return;
    // The rest begins anew, below the second column.
    std::string rest(next, ' ');
    rest += line;
    return add_line(out, rest, std::max(width, next + 1));
  }
  out += line;
  out += '\n';
}

/// Names on the left, what they mean on the right.
std::string row(const std::string& names, const std::string& meaning, std::size_t width) {
  const std::size_t column = std::min(kNamesWidth, width / 3);
  std::string line = "  " + names;
  std::string out;
  if (line.size() + 2 > column) {
    add_line(out, line, width);
    line.clear();
  }
  line.resize(column, ' ');
  // All of it is indented alike, whatever it is.
  std::string_view left = meaning;
  while (true) {
    const std::size_t room = width - column;
    std::size_t end = left.size() <= room ? left.size() : left.rfind(' ', room);
    if (end == std::string_view::npos) end = std::min(left.find(' '), left.size());
    out += line;
    out += left.substr(0, end);
    out += '\n';
    if (end == left.size()) return out;
    left.remove_prefix(end + 1);
    line.assign(column, ' ');
  }
}

/// What stands for a value: "N" for a number of whatever kind.
std::string value_name(const CLI::Option& option) {
  const std::string name = option.get_type_name();
  return name == "UINT" || name == "INT" ? "N" : name;
}

std::string usage_line(const CLI::App& app, const std::string& name) {
  std::string usage = "Usage: " + name + " [OPTIONS]";
  for (const CLI::Option* option : app.get_options()) {
    if (!option->get_positional()) continue;
    const std::string word = option->get_name(true) + (option->get_expected_max() > 1 ? "..." : "");
    usage += option->get_required() ? ' ' + word : " [" + word + ']';
  }
  return usage + (app.get_subcommands({}).empty() ? "\n" : " SUBCOMMAND\n");
}

/// Lays out the whole help, because CLI11's own layout and headings differ between its versions.
class HelpFormatter final : public CLI::FormatterBase {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode) const override {
    const std::size_t width = std::max(kWidthMin, columns_of(STDOUT_FILENO));
    // Headings and their rows, in order of first use.
    std::vector<std::pair<std::string, std::string>> sections{{"Positionals", ""}};
    const auto add = [&](const std::string& heading, const std::string& text) {
      const auto found =
          std::ranges::find_if(sections, [&](const auto& one) { return one.first == heading; });
      (found == sections.end() ? sections.emplace_back(heading, "") : *found).second += text;
    };
    for (const CLI::Option* option : app->get_options()) {
      std::string heading = option->get_group();
      if (heading.empty()) continue;
      if (heading == CLI::OptionDefaults().get_group()) heading = "Options";
      const auto [names, meaning] = option_help(*option);
      add(option->get_positional() ? "Positionals" : heading, row(names, meaning, width));
    }
    for (const CLI::App* command : app->get_subcommands({})) {
      if (command->get_group().empty()) continue;
      add("Subcommands", row(command->get_name(), command->get_description(), width));
    }
    std::string help = wrapped(app->get_description(), width) + usage_line(*app, name);
    for (const auto& [heading, rows] : sections) {
      if (!rows.empty()) help += '\n' + heading + ":\n" + rows;
    }
    return help + '\n' + wrapped(app->get_footer(), width);
  }
};

}  // namespace

std::string wrapped(std::string_view text, std::size_t width) {
  std::string out;
  std::string prose;
  const auto end_prose = [&] {
    if (!prose.empty()) add_line(out, prose, width);
    prose.clear();
  };
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(text.size(), end + 1));
    if (line.empty() || line.front() == ' ') {
      end_prose();
      add_line(out, line, width);
    } else {
      if (!prose.empty()) prose += ' ';
      prose += line;
    }
  }
  end_prose();
  return out;
}

std::pair<std::string, std::string> option_help(const CLI::Option& option) {
  const bool is_positional = option.get_positional();
  std::string names = option.get_name(is_positional, !is_positional);
  const std::string value = is_positional ? std::string() : value_name(option);
  if (!value.empty()) names += ' ' + value;
  std::string meaning = option.get_description();
  if (!value.empty() && !option.get_default_str().empty()) {
    meaning += " (default: " + option.get_default_str() + ")";
  }
  return {names, meaning};
}

void set_help_style(CLI::App& program) { program.formatter(std::make_shared<HelpFormatter>()); }

void add_help_commands(CLI::App& program, Action& action) {
  const auto asked = std::make_shared<std::string>();
  CLI::App* help = program.add_subcommand("help", "Show the help for a command");
  help->add_option("command", *asked, "The command; omit it to list all commands")
      ->type_name("COMMAND");
  help->callback([&program, &action, asked] {
    action = [&program, asked] {
      if (asked->empty()) {
        print(program.get_formatter()->make_help(&program, program.get_name(),
                                                 CLI::AppFormatMode::Normal));
        return ExitCode::kHolds;
      }
      std::vector<std::string> names;
      for (const CLI::App* command : program.get_subcommands({})) {
        names.push_back(command->get_name());
        if (names.back() != *asked) continue;
        print(command->help(program.get_name()));
        return ExitCode::kHolds;
      }
      const std::string meant = did_you_mean(*asked, names);
      return refuse("there is no command '" + *asked + "'" + (meant.empty() ? "." : meant) +
                    " `causalcheck help` lists them");
    };
  });
  CLI::App* version = program.add_subcommand("version", "Print version and commit");
  version->callback([&action] {
    action = [] {
      print(version_text() + '\n');
      return ExitCode::kHolds;
    };
  });
}

std::string version_text() {
  return std::string(program_version()) + "\ncommit " + std::string(program_commit());
}

}  // namespace causalcheck::cli
