#include <CLI/CLI.hpp>
#include <memory>

#include "checker/clocks/logs/history_clocks.h"
#include "checker/model/as_operations.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/judging_options.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/run_files.h"
#include "harness/formats/foreign/export.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/history/shiviz/shiviz.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

struct ExportArguments {
  std::string path{};
  std::string format = "shiviz";
  std::string out{};
  JudgingWords words{};
};

/// The history as `format` has it. Errors: it has nothing to export, or cannot be told so.
Attempt<std::string> exported(const History& history, const std::string& format) {
  if (const auto foreign = foreign::parse_format(format)) {
    return foreign::export_history(history, *foreign);
  }
  const StampedLog log = stamped_log_of(history);
  if (log.events().empty()) return Refusal::because("no write and no read of a message to export");
  return to_shiviz(log);
}

ExitCode run_export(const ExportArguments& arguments) {
  const Attempt<Judging> judging = understand(arguments.words);
  if (!judging) return refuse(judging.error().text);
  if (const Attempt<void> can = expect_writable("--output", arguments.out); !can) {
    return refuse(can.error().text);
  }
  Attempt<HistoryFile> file = read_history(recorded_history(arguments.path));
  if (!file) return refuse(file.error().text);
  History history = model::with_operations(std::move(file->history));
  history.declared = apply(judging->settings, history.declared);
  const Attempt<std::string> text = exported(history, arguments.format);
  if (!text) return refuse(arguments.path + ": " + text.error().text);
  const Attempt<void> written = write_output(arguments.out.empty() ? "-" : arguments.out, *text);
  return written ? ExitCode::kHolds : refuse(written.error().text, ExitCode::kInternal);
}

}  // namespace

void add_export(CLI::App& program, Action& action) {
  const auto arguments = std::make_shared<ExportArguments>();
  CLI::App* command =
      program.add_subcommand("export", "Convert a history for another checker or viewer");
  add_path(*command, "history", arguments->path,
           "A history, an artifact directory, or - for standard input");
  command
      ->add_option("--format", arguments->format,
                   "shiviz: a log with vector clocks; jepsen, plume or dbcop: keys, values and "
                   "sessions, for the checkers of those names")
      ->check(one_of({"shiviz", "jepsen", "plume", "dbcop"}))
      ->type_name("FORMAT")
      ->capture_default_str();
  add_output_option(*command, arguments->out, "Write to this file instead of standard output",
                    "--out");
  add_file_options(*command, arguments->words);
  command->footer(
      "  causalcheck export --format shiviz history.jsonl -o history.log\n"
      "  causalcheck export --format jepsen history.jsonl -o history.edn\n\n"
      "shiviz has one lane per client and one for the log. Open the file in ShiViz or pass it "
      "to `causalcheck clocks`; see docs/reference/clocks.md.\n\n"
      "In jepsen, plume and dbcop, topics become keys and clients become sessions. A feed can "
      "only be exported to jepsen, in the form of its Kafka tests. "
      "docs/reference/other-tools.md#formats lists what "
      "is lost.");
  command->callback([&action, arguments, command] {
    action = unless_sync(*command, arguments->path, [arguments] { return run_export(*arguments); });
  });
}

}  // namespace causalcheck::cli
