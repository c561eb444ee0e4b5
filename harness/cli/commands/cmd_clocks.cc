#include <CLI/CLI.hpp>
#include <cstdint>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/run_files.h"
#include "harness/report/clock_report.h"
#include "harness/report/html_report.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

struct ClocksArguments {
  std::string path{};
  ClockRequest request{};
  bool check = false;
  bool cut = false;
  bool races = false;
  bool skip_other_lines = false;
  bool json = false;
};

/// Says what was not understood in the log at `path`.
void complain_of(const std::vector<std::string>& doubts, const std::string& path) {
  for (const std::string& doubt : doubts) complain(path + ": " + doubt);
}

ExitCode run_clocks(const ClocksArguments& arguments) {
  ClockRequest request = arguments.request;
  if (arguments.cut || !request.at.empty()) request.question = ClockQuestion::kCut;
  if (arguments.races || request.window_events > 0) request.question = ClockQuestion::kRaces;
  if (arguments.skip_other_lines) request.format.other_lines = OtherLines::kSkip;
  Attempt<std::string> file = read_file(recorded_history(arguments.path));
  if (!file) return refuse(file.error().text);
  const Attempt<ClockAnswer> answer = answer_about_clocks(*std::move(file), request);
  if (answer) complain_of(answer->doubts, arguments.path);
  if (!answer) return refuse(arguments.path + ": " + answer.error().text);
  if (arguments.json) {
    print(
        json_object({{"verdict", to_string(answer->verdict)}, {"answer", lines_of(answer->text)}}));
  } else {
    print(answer->text);
  }
  return exit_code_of(answer->verdict);
}

}  // namespace

void add_clocks(CLI::App& program, Action& action) {
  const auto arguments = std::make_shared<ClocksArguments>();
  ClockRequest& request = arguments->request;
  CLI::App* command = program.add_subcommand(
      "clocks", "Analyse a log with vector clocks: validity, consistent cuts and races");
  command
      ->add_option("log", arguments->path,
                   "A ShiViz log, a history, an artifact directory, or - for standard input")
      ->required()
      ->type_name("PATH");
  CLI::Option* check = command->add_flag(
      "--check", arguments->check,
      "Check that the clocks are valid and that marked messages arrived in causal "
      "order (the default)");
  CLI::Option* cut = command->add_flag("--cut", arguments->cut, "Find the latest consistent cut");
  CLI::Option* races =
      command->add_flag("--races", arguments->races, "List concurrent writes to the same resource");
  CLI::Option* at =
      command
          ->add_option(
              "--at", request.at,
              "With --cut: show the causal past of this event and what had been recorded by then")
          ->type_name("HOST:N");
  CLI::Option* window =
      command
          ->add_option("--window", request.window_events,
                       "With --races: ignore writes that are more than N events apart")
          ->type_name("N")
          ->check(whole_number(1, std::numeric_limits<std::uint64_t>::max()));
  check->excludes(cut)->excludes(races)->excludes(at)->excludes(window);
  cut->excludes(races)->excludes(window);
  at->excludes(races)->excludes(window);
  command
      ->add_option("--parser", request.format.parser,
                   "Regular expression for an event, with the groups host, clock and event. The "
                   "default is the log's first line, or ShiViz's default")
      ->type_name("REGEX");
  command
      ->add_option(
          "--separator", request.format.separator,
          "Regular expression that separates executions; its group trace names the next one")
      ->type_name("REGEX");
  command->add_flag("--skip-other-lines", arguments->skip_other_lines,
                    "Skip lines that are not events instead of rejecting the log");
  command->add_flag("--json", arguments->json,
                    "Print one JSON object that includes the lines of text");
  command->footer(
      "  causalcheck clocks govector.log\n"
      "  causalcheck clocks app.log --races \\\n"
      "      --parser '^(?<host>\\w+) (?<clock>{[^}]*}) (?<event>.*)$'\n"
      "  causalcheck clocks history.jsonl --cut --at C2\n\n"
      "Mark an event by putting #send=ID, #receive=ID or #write=RESOURCE in its text; see "
      "docs/reference/clocks.md. Exit code: 0 no problem found (with --cut: the ends of the logs "
      "are consistent), 1 a problem found, 2 unknown, 3 unreadable log.");
  command->callback([&action, arguments, command] {
    action = unless_sync(*command, arguments->path, [arguments] { return run_clocks(*arguments); });
  });
}

}  // namespace causalcheck::cli
