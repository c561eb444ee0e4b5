#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <sstream>

#include "adapters/adapters.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/help.h"
#include "harness/cli/output.h"
#include "harness/support/files/files.h"
#include "harness/support/files/folders.h"
#include "harness/support/version.h"

namespace causalcheck::cli {
namespace {

/// `text` as one line in which nothing is a request, and which can be copied into a shell.
std::string roff_line(std::string_view text) {
  std::string line = "\\&";
  for (const char c : text) {
    switch (c) {
      case '\\':
        line += "\\e";
        break;
      case '-':
        line += "\\-";
        break;
      case '\'':
        line += "\\(aq";
        break;
      case '`':
        line += "\\(ga";
        break;
      case '\n':
        line += ' ';
        break;
      default:
        line += c;
    }
  }
  return line + '\n';
}

std::string roff_item(std::string_view name, std::string_view meaning) {
  return ".TP\n.B " + roff_line(name) + roff_line(meaning);
}

/// As in a help, lines that are indented stay as they are.
std::string roff_prose(const std::string& text) {
  std::istringstream lines(text);
  std::string page;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty()) {
      page += ".PP\n";
    } else {
      page += line.front() == ' ' ? ".nf\n" + roff_line(line) + ".fi\n" : roff_line(line);
    }
  }
  return page;
}

std::string roff_page(const CLI::App& command, const std::string& name, std::string usage) {
  std::string options;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_group().empty()) continue;
    const auto [names, meaning] = option_help(*option);
    options += roff_item(names, meaning);
    if (!option->get_positional()) continue;
    usage += option->get_required() ? ' ' + names : " [" + names + ']';
    if (option->get_expected_max() > 1) usage += "...";
  }
  std::string page = fmt::format(
      ".TH {0} 1 \"\" \"CausalCheck {1}\"\n.nh\n.ad l\n.SH NAME\n{0} \\- {2}.SH SYNOPSIS\n{3}",
      name, program_version(), roff_line(command.get_description()), roff_line(usage));
  if (!command.get_footer().empty()) page += ".SH DESCRIPTION\n" + roff_prose(command.get_footer());
  return page + ".SH OPTIONS\n" + options;
}

ExitCode write_manual_pages(const CLI::App& program, const std::string& folder) {
  std::vector<std::pair<std::string, std::string>> pages;
  std::string first = roff_page(program, "causalcheck", "causalcheck COMMAND [OPTIONS]");
  first += ".SH COMMANDS\n";
  for (const CLI::App* command : program.get_subcommands({})) {
    if (command->get_group().empty()) continue;
    const std::string name = "causalcheck-" + command->get_name();
    first += roff_item(command->get_name(), command->get_description() + ". See " + name + "(1).");
    pages.emplace_back(
        name, roff_page(*command, name, "causalcheck " + command->get_name() + " [OPTIONS]") +
                  ".SH SEE ALSO\n.BR causalcheck (1)\n");
  }
  first += ".SH BACKENDS\n";
  for (const AdapterKind& kind : adapters()) first += roff_item(kind.url_form, kind.summary);
  pages.emplace_back("causalcheck", first);
  if (const Attempt<void> made = make_folders(folder); !made) return refuse(made.error().text);
  for (const auto& [name, page] : pages) {
    const Attempt<void> written = write_file_atomically(fmt::format("{}/{}.1", folder, name), page);
    if (!written) return refuse(written.error().text, ExitCode::kInternal);
  }
  return ExitCode::kHolds;
}

}  // namespace

void add_manual_pages(CLI::App& program, Action& action) {
  const auto folder = std::make_shared<std::string>();
  CLI::App* command =
      program.add_subcommand("manual-pages", "Write a manual page for each command")->group("");
  command->add_option("folder", *folder, "Where to")->required()->type_name("DIR");
  command->callback([&program, &action, folder] {
    action = [&program, folder] { return write_manual_pages(program, *folder); };
  });
}

}  // namespace causalcheck::cli
