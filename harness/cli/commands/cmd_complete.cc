#include <CLI/CLI.hpp>
#include <memory>

#include "adapters/adapters.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/output.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck::cli {
namespace {

std::vector<std::string> command_names(const CLI::App& program) {
  std::vector<std::string> names;
  for (const CLI::App* command : program.get_subcommands({})) {
    if (!command->get_group().empty()) names.push_back(command->get_name());
  }
  return names;
}

std::vector<std::string> flag_names(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_group().empty()) continue;
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

std::vector<std::string> known_values(const CLI::App& program, const CLI::Option& option) {
  if (option.get_type_name() == "COMMAND") return command_names(program);
  std::vector<std::string> values;
  if (option.get_type_name() == "BACKEND") {
    for (const AdapterKind& kind : adapters()) values.emplace_back(kind.name);
  } else if (option.check_lname("faults")) {
    values = names_of(all_faults());
    values.insert(values.end(), {"none", "light", "heavy"});
  } else if (option.check_lname("claim")) {
    for (const Guarantee id : all_guarantees()) values.emplace_back(to_string(id));
  }
  return values;
}

struct TypedSoFar {
  std::string command{};
  std::string before{};
  bool is_flag = false;
};

std::vector<std::string> next_words(const CLI::App& program, const TypedSoFar& typed) {
  if (typed.command.empty()) return typed.is_flag ? flag_names(program) : command_names(program);
  for (const CLI::App* command : program.get_subcommands({})) {
    if (command->get_name() != typed.command) continue;
    if (typed.is_flag) return flag_names(*command);
    const CLI::Option* flag = command->get_option_no_throw(typed.before);
    if (flag != nullptr && flag->nonpositional() && flag->get_expected_min() > 0) {
      return known_values(program, *flag);
    }
    for (const CLI::Option* option : command->get_options()) {
      if (option->get_positional()) return known_values(program, *option);
    }
  }
  return {};
}

/// `words` follow the program's name; the last one is being typed.
ExitCode complete_word(const CLI::App& program, const std::vector<std::string>& words) {
  TypedSoFar typed{.is_flag = words.back().starts_with('-')};
  if (words.size() > 1) {
    typed.command = words.front();
    typed.before = words[words.size() - 2];
  }
  for (const std::string& word : next_words(program, typed)) {
    if (word.starts_with(words.back())) print(word + '\n');
  }
  return ExitCode::kHolds;
}

}  // namespace

// What the scripts in packaging/completion ask. Where it prints nothing they offer files.
void add_complete(CLI::App& program, Action& action) {
  const auto words = std::make_shared<std::vector<std::string>>();
  CLI::App* command =
      program.add_subcommand("complete", "Print completions of the last word")->group("");
  command->add_option("words", *words, "The command line so far, after --")->required();
  command->callback([&program, &action, words] {
    action = [&program, words] { return complete_word(program, *words); };
  });
}

}  // namespace causalcheck::cli
