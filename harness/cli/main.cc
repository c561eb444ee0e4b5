#include <CLI/CLI.hpp>
#include <algorithm>
#include <exception>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "harness/campaign/artifacts.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/commands/fuzz/old_reports.h"
#include "harness/cli/help.h"
#include "harness/cli/output.h"
#include "harness/support/secrets.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

/// What to say when the command that was typed is none of `program`'s.
std::optional<std::string> unknown_command(const CLI::App& program, int argc,
                                           const char* const* argv) {
  if (argc < 2 || argv[1][0] == '-') return std::nullopt;
  const std::string typed = argv[1];
  std::vector<std::string> commands;
  for (const CLI::App* command : program.get_subcommands({})) {
    if (command->get_name() == typed) return std::nullopt;
    if (!command->get_group().empty()) commands.push_back(command->get_name());
  }
  std::sort(commands.begin(), commands.end());
  const std::string meant = did_you_mean(typed, commands);
  return "unknown command '" + typed + "'" + (meant.empty() ? "." : meant) + " The commands are " +
         listed(commands) + ". See causalcheck --help";
}

/// Whether one of the words typed before "--" is --json.
bool asks_for_json(int argc, const char* const* argv) {
  const char* const* const end = std::find(argv, argv + argc, std::string_view("--"));
  return std::find(argv, end, std::string_view("--json")) != end;
}

/// What to say of `extras`, words that `command` has no use for, in the order they were typed in
/// `line`.
std::string unexpected(const CLI::App& command, const std::vector<std::string>& extras,
                       const std::vector<std::string>& line) {
  const std::string& first = extras.front();
  if (first.starts_with("-")) {
    std::vector<std::string> options;
    for (const CLI::Option* option : command.get_options()) {
      for (const std::string& name : option->get_lnames()) options.push_back("--" + name);
    }
    const std::string meant = did_you_mean(first.substr(0, first.find('=')), options);
    return "unknown option '" + first + "'" + (meant.empty() ? "." : meant);
  }
  // The shell took apart what was meant as one word.
  const auto program = std::find_if(
      line.begin(), line.end(), [](const std::string& word) { return word.starts_with("exec:"); });
  if (program != line.end() && program + 1 != line.end() && program[1] == first) {
    std::string whole = *program;
    for (auto word = program + 1; word != line.end() && !word->starts_with("--"); ++word) {
      whole += ' ' + *word;
    }
    return "'" + first +
           "' is an unexpected argument. Quote the command: " + shell_word(mask_secrets(whole)) +
           ".";
  }
  return "'" + first + "' is an unexpected argument.";
}

/// Where to look, after `program` was made of what was typed.
std::string see_help(const CLI::App& program) {
  const std::vector<CLI::App*> chosen = program.get_subcommands();
  return "See causalcheck " + (chosen.empty() ? "" : chosen.front()->get_name() + " ") + "--help";
}

/// Takes the passwords out of every backend on the command line before a command sees it.
void hide_secrets_of_backends(CLI::App& program) {
  for (CLI::App* command : program.get_subcommands({})) {
    for (CLI::Option* option : command->get_options()) {
      if (option->check_name("--corpus")) {  // a folder, or the URL of a bucket
        option->transform([](const std::string& place) {
          return place.starts_with("s3://") ? mask_secrets(place) : place;
        });
      }
      if (!option->check_name("backend") && !option->check_name("--backend")) continue;
      option->transform([](const std::string& spec) { return hide_secrets(spec); });
    }
  }
}

int end_with(ExitCode code) { return static_cast<int>(finish_output(code)); }

void parse_command_line(CLI::App& program, int argc, const char* const* argv) {
  try {
    program.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() != 0) remove_old_reports(*program.get_subcommand("fuzz"));
    throw;
  }
}

int run(int argc, const char* const* argv) {
  CLI::App program{
      "CausalCheck is a randomized consistency tester for storage backends. It "
      "runs concurrent clients, injects faults, checks the history, and shrinks "
      "and replays each failure."};
  program.name("causalcheck");
  program.set_version_flag("-V,--version", version_text(), "Print version and commit");
  set_help_style(program);
  program.require_subcommand(1);
  program.footer(
      "Start here, in your own project:\n"
      "  causalcheck new-adapter NAME --kind test    write a test of your store\n\n"
      "Or try a built-in store:\n"
      "  causalcheck fuzz memory --time 5s           fuzz the in-memory backend\n"
      "  causalcheck fuzz sqlite --runs 20           fuzz a real SQLite database\n"
      "  causalcheck fuzz --help                     list all flags\n\n"
      "Exit codes: 0 holds, 1 breaks, 2 unknown, 3 bad arguments, 4 the backend could not be "
      "started or its adapter misused the interface, 5 internal error, 130 interrupted by "
      "Ctrl-C, 143 by SIGTERM. An interrupted run that had already found a violation exits "
      "with 1.");
  Action action;
  add_fuzz(program, action);
  add_replay(program, action);
  add_check(program, action);
  add_doctor(program, action);
  add_explain(program, action);
  add_backends(program, action);
  add_child(program, action);
  add_clocks(program, action);
  add_export(program, action);
  add_complete(program, action);
  add_manual_pages(program, action);
  add_merge(program, action);
  add_new_adapter(program, action);
  add_proxy(program, action);
  add_report(program, action);
  add_scenario(program, action);
  add_selftest(program, action);
  add_serve(program, action);
  add_test(program, action);
  add_virtual_time(program, action);
  add_help_commands(program, action);
  hide_secrets_of_backends(program);
  if (asks_for_json(argc, argv)) answer_in_json();
  if (const auto problem = unknown_command(program, argc, argv)) {
    return end_with(refuse(*problem));
  }
  try {
    parse_command_line(program, argc, argv);
  } catch (const CLI::Success& help) {  // --help and --version
    program.exit(help);
    return end_with(ExitCode::kHolds);
  } catch (const CLI::ConversionError& error) {  // all that is converted here is numbers
    return end_with(refuse(std::string(error.what()) +
                           ": a whole number is expected, not below 0 and not too large. " +
                           see_help(program)));
  } catch (const CLI::ExcludesError& error) {  // "--cut excludes --races"
    std::string text = error.what();
    constexpr std::string_view kExcludes = " excludes ";
    if (const std::size_t at = text.find(kExcludes); at != std::string::npos) {
      text.replace(at, kExcludes.size(), " and ");
      text += " cannot be used together";
    }
    return end_with(refuse(text + ". " + see_help(program)));
  } catch (const CLI::ArgumentMismatch& error) {  // "--seed: 1 required N missing"
    const std::string_view text = error.what();
    const std::string option(text.substr(0, text.find(':')));
    return end_with(refuse((option == text ? option : option + " takes exactly one value") + ". " +
                           see_help(program)));
  } catch (const CLI::ParseError& error) {
    // What is missing is often what was misspelt.
    const std::vector<CLI::App*> chosen = program.get_subcommands();
    const CLI::App& command = chosen.empty() ? program : *chosen.front();
    const std::vector<std::string> extras = command.remaining(true);
    const std::string text = extras.empty() ? std::string(error.what()) + '.'
                                            : unexpected(command, extras, {argv, argv + argc});
    return end_with(refuse(text + ' ' + see_help(program)));
  }
  return end_with(action());
}

int run_program(int argc, const char* const* argv) {
  try {
    return run(argc, argv);
  } catch (const std::bad_alloc&) {
    return end_with(
        refuse("there is not enough memory for this: use fewer jobs, topics, clients or events",
               ExitCode::kInternal));
  } catch (const std::exception& error) {
    // That is how a thread fails to start.
    if (const auto* const of_system = dynamic_cast<const std::system_error*>(&error);
        of_system != nullptr && of_system->code() == std::errc::resource_unavailable_try_again) {
      return end_with(refuse(
          "a limit on memory or processes allows no more threads: use fewer --jobs or --clients"));
    }
    return end_with(refuse(std::string("internal error: ") + error.what() +
                               ". Please report this with the command you ran.",
                           ExitCode::kInternal));
  }
}

}  // namespace
}  // namespace causalcheck::cli

int main(int argc, char** argv) { return causalcheck::cli::run_program(argc, argv); }
