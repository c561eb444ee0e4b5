#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "checker/annotate.h"
#include "checker/checker.h"
#include "checker/explain.h"
#include "checker/holdback/holdback.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/checked_file.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/json/keyed_report_json.h"
#include "harness/cli/print/json/report_json.h"
#include "harness/cli/run_files.h"
#include "harness/report/html_report.h"
#include "harness/report/summary/step_text.h"
#include "harness/run/record/hold_events.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

struct ExplainArguments {
  std::string path{};
  JudgingWords words{};
  ForeignWords foreign{};
  bool annotate = false;
  bool full = false;
  bool waits = false;
  bool json = false;
};

void print_part(std::string_view title, const std::string& lines) {
  if (!lines.empty()) print("\n" + std::string(title) + ":\n" + lines);
}

/// Prints as it comes; false when nobody reads on.
bool print_on(std::string_view lines) {
  print(lines);
  return std::ferror(stdout) == 0;
}

void print_json(const ExplainArguments& arguments, const RunFile& run, const HistoryFile& file,
                const Report& report) {
  auto json = report_members(report, file.history);
  json["path"] = run.path;
  json["run"] = run.name;
  json["explanation"] = explain(report, file.history);
  json["conflict"] = conflict_text_of(report, file.history);
  json["held_back"] = lines_of(explain_holds(file.other_lines, file.history));
  if (arguments.waits) {
    json["waits"] = lines_of(explain_waits(causal_waits(file.history), file.history));
  }
  print(json_object(std::move(json)));
}

void print_text(const ExplainArguments& arguments, const HistoryFile& file, const Report& report,
                Grounding grounding) {
  if (arguments.annotate || arguments.full) {
    annotate(file.history, arguments.full ? Annotation::kAllClauses : Annotation::kNewClauses,
             grounding, print_on);
    // The annotation knows the history alone, and not what the command line asked for.
    if (report.verdict == Verdict::kUnknown && check(file.history, grounding).why != report.why) {
      print("as asked for, unknown: " + report.why + '\n');
    }
  } else {
    print(explain(report, file.history));
    print_part("the conflict", conflict_text_of(report, file.history));
    print_part("held back", explain_holds(file.other_lines, file.history));
  }
  if (arguments.waits) {
    print_part("a causal receiver would have waited",
               explain_waits(causal_waits(file.history), file.history));
  }
}

ExitCode run_explain(const ExplainArguments& arguments) {
  const Attempt<Judging> judging = understand(arguments.words);
  if (!judging) return refuse(judging.error().text);
  const std::vector<RunFile> runs = run_files(arguments.path);
  const Attempt<CheckedFile> file =
      check_file(runs.front().path, arguments.words, arguments.foreign);
  if (!file) return refuse(file.error().text);
  if (file->foreign) {
    if (arguments.annotate || arguments.full || arguments.waits) {
      const char* const flag = arguments.annotate ? "--annotate"
                               : arguments.full   ? "--full"
                                                  : "--waits";
      return refuse(only_for_our_histories(flag, runs.front().path).text);
    }
    const keys::KeyedHistory& history = file->foreign->history;
    print(arguments.json ? json_object(report_members(file->keyed, history))
                         : explain(file->keyed, history));
    return exit_code_of(file->verdict());
  }
  if (runs.size() > 1 && !arguments.json) {
    print(runs.front().path + ", " + runs.front().name + " (" + runs.back().name + ": " +
          runs.back().path + ")\n\n");
  }
  const Report& report = file->report;
  if (arguments.json) {
    print_json(arguments, runs.front(), file->own, report);
  } else {
    print_text(arguments, file->own, report, judging->grounding);
    // The artifact of a simulated run has its storage calls beside its history.
    const auto steps = std::filesystem::path(runs.front().path).replace_filename(kStepsFile);
    if (runs.front().path != arguments.path) {
      if (const Attempt<std::string> text = read_file(steps.string())) print('\n' + *text);
    }
  }
  return exit_code_of(report.verdict);
}

}  // namespace

void add_explain(CLI::App& program, Action& action) {
  const auto arguments = std::make_shared<ExplainArguments>();
  CLI::App* command = program.add_subcommand(
      "explain", "Explain a violation and the causal chain that leads to it");
  add_path(*command, "history", arguments->path,
           "A history, - for standard input, or an artifact directory, whose shrunk run "
           "is used if it fails reliably");
  CLI::Option* const json = command->add_flag(
      "--json", arguments->json, "Print one JSON object that includes the explanation");
  command
      ->add_flag("--annotate", arguments->annotate,
                 "Print each event with its number, the grounding and ordering constraints "
                 "that it adds, and the verdict so far")
      ->excludes(json);
  command
      ->add_flag("--full", arguments->full,
                 "Like --annotate, but repeat all earlier constraints at each event")
      ->excludes(json);
  command->add_flag("--waits", arguments->waits,
                    "Also print what causal delivery would have made each reader wait for");
  add_file_options(*command, arguments->words);
  add_claim_options(*command, arguments->words);
  add_foreign_options(*command, arguments->foreign);
  command->footer(
      "  causalcheck explain causalcheck-out/sqlite-8157\n"
      "  causalcheck explain --annotate run.jsonl\n\n"
      "The ordering constraints are P1, a client's program order; P2, a write precedes every "
      "read of it; and P3, what a client read first was written first. Exit codes are those of "
      "check.");
  command->callback([&action, arguments, command] {
    action = [arguments] { return run_explain(*arguments); };
    if (!has_document_history(arguments->path)) return;
    action = sync_action(*command, {"--claim", "--json"}, [arguments] {
      return explain_document(arguments->path, arguments->words.claim, arguments->json);
    });
  });
}

}  // namespace causalcheck::cli
