#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "adapters/protocols/scenarios/play.h"
#include "checker/checker.h"
#include "checker/explain.h"
#include "checker/holdback/holdback.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/judging_options.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/json/report_json.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/html_report.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

struct ScenarioArguments {
  std::string path{};
  std::string order{};
  std::string history_path{};
  JudgingWords words{};
  bool json = false;
};

ExitCode run_scenario_command(const ScenarioArguments& arguments) {
  const Attempt<Judging> judging = understand(arguments.words);
  if (!judging) return refuse(judging.error().text);
  if (const Attempt<void> can = expect_writable("--output", arguments.history_path); !can) {
    return refuse(can.error().text);
  }
  const Attempt<Scenario> scenario = read_scenario(arguments.path);
  if (!scenario) return refuse(scenario.error().text);
  std::optional<DeliveryOrder> order;
  if (!arguments.order.empty()) {
    order = parse_delivery_order(arguments.order);
    if (!order) {
      return refuse("--order " +
                    knows_not({"immediate", "fifo", "causal", "total"}, arguments.order));
    }
  }
  Attempt<ScenarioRun> played = play_scenario(*scenario, order);
  if (!played) return refuse("--order: " + played.error().text);
  ScenarioRun& run = *played;
  History& history = run.file.history;
  history.declared = apply(judging->settings, history.declared);
  if (!arguments.history_path.empty()) {
    const Attempt<void> written = write_output(arguments.history_path, to_jsonl(run.file));
    if (!written) return refuse(written.error().text);
  }
  const Report report = check(history, judging->grounding);
  const std::string held = explain_holds(run.file.other_lines, history);
  const std::string waits = scenario->protocol == ScenarioProtocol::kBroadcast
                                ? explain_waits(causal_waits(history), history)
                                : "";
  if (arguments.json) {
    auto json = report_members(report, history);
    json["about"] = scenario->about;
    json["timeline"] = lines_of(run.timeline);
    json["queues"] = lines_of(run.queues);
    json["held_back"] = lines_of(held);
    json["waits"] = lines_of(waits);
    print(json_object(std::move(json)));
    return exit_code_of(report.verdict);
  }
  std::string text;
  if (!scenario->about.empty()) text += scenario->about + "\n\n";
  text += run.timeline + "\nqueues:\n" + run.queues;
  if (!held.empty()) text += "\nheld back:\n" + held;
  if (!waits.empty()) text += "\na causal receiver would have waited:\n" + waits;
  print(text + "\n" + explain(report, history));
  return exit_code_of(report.verdict);
}

}  // namespace

void add_scenario(CLI::App& program, Action& action) {
  const auto arguments = std::make_shared<ScenarioArguments>();
  CLI::App* command = program.add_subcommand(
      "scenario", "Run a scripted scenario of a causal protocol and show which messages wait");
  command
      ->add_option(
          "scenario", arguments->path,
          "A scenario file (docs/reference/protocols.md#scenarios), or - for standard input")
      ->required()
      ->type_name("FILE");
  command
      ->add_option("--order", arguments->order,
                   "Override the scenario's delivery order: immediate, fifo, causal or total. "
                   "The checks stay the same")
      ->type_name("ORDER");
  add_output_option(*command, arguments->history_path, "Write the history to this file",
                    "--history");
  command->add_flag("--json", arguments->json, "Print one JSON object");
  add_claim_options(*command, arguments->words);
  command->footer(
      "  causalcheck scenario fixtures/scenarios/slow-path.json\n"
      "  causalcheck scenario fixtures/scenarios/slow-path.json --order immediate\n"
      "  causalcheck scenario fixtures/scenarios/vsync/crash-in-flush.json\n"
      "  causalcheck scenario fixtures/scenarios/concurrent.json --level total\n\n"
      "Exit codes are those of check, so a scenario that demonstrates a violation gives 1.");
  command->callback([&action, arguments, command] {
    action = unless_sync(*command, arguments->path,
                         [arguments] { return run_scenario_command(*arguments); });
  });
}

}  // namespace causalcheck::cli
