#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/artifacts.h"
#include "harness/campaign/run_facts.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/checked_file.h"
#include "harness/cli/options/given_flags.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/run_files.h"
#include "harness/formats/history/history_file.h"
#include "harness/report/calls/power_loss_table.h"
#include "harness/report/html_report.h"
#include "harness/report/keys/keyed_page.h"
#include "harness/support/files/files.h"

namespace causalcheck::cli {
namespace {

namespace fs = std::filesystem;

struct ReportArguments {
  std::string path{};
  std::string output{};
  std::string svg{};
  std::string compare{};
  JudgingWords words{};
  ForeignWords foreign{};
  std::string again{};  // gives the verdict of the page; empty for standard input
};

/// A history that was read and judged.
struct JudgedRun : CheckedFile {
  std::string path{};
  std::string name{};
};

/// The runs behind `path`, the one to open with first.
Attempt<std::vector<JudgedRun>> judged_runs(const std::string& path, const ReportArguments& a) {
  std::vector<JudgedRun> runs;
  for (const RunFile& file : run_files(path)) {
    Attempt<CheckedFile> checked = check_file(file.path, a.words, a.foreign);
    if (!checked) return checked.error();
    runs.push_back({*std::move(checked), file.path, file.name});
  }
  return runs;
}

std::string title_of(const std::string& path) {
  if (path == "-") return "history";
  fs::path name = fs::path(path).lexically_normal();
  if (!name.has_filename()) name = name.parent_path();
  if (name.filename() == "history.jsonl" && name.has_parent_path()) name = name.parent_path();
  return name.filename().string();
}

/// Where report.html goes when nobody says: beside the history.
std::string default_output(const std::string& path) {
  if (path == "-") return "report.html";
  std::error_code ignored;
  const fs::path folder =
      fs::is_directory(path, ignored) ? fs::path(path) : fs::path(path).parent_path();
  return (folder / "report.html").string();
}

/// Writes `text` and says where.
std::optional<ExitCode> write_out(const std::string& path, const std::string& text) {
  if (const Attempt<void> written = write_output(path, text); !written) {
    return refuse(written.error().text, ExitCode::kInternal);
  }
  if (path != "-") print(path + "\n");
  return std::nullopt;
}

ExitCode report_foreign(const ReportArguments& a, const CheckedFile& checked) {
  if (!a.compare.empty()) {
    return refuse("--compare takes two CausalCheck runs, not histories of other tools");
  }
  const keys::KeyedReport& report = checked.keyed;
  const foreign::ForeignHistory& file = *checked.foreign;
  if (!a.svg.empty()) {
    const std::string svg = keyed_svg_file(report, file.history);
    if (svg.empty()) {
      complain("nothing is violated in " + a.path + ", so there is no conflict to draw");
    } else if (const auto failed = write_out(a.svg, svg)) {
      return *failed;
    }
  }
  if (a.svg.empty() || !a.output.empty()) {
    const std::string page = keyed_page(report, file.history, title_of(a.path), a.again);
    if (const auto failed = write_out(a.output.empty() ? default_output(a.path) : a.output, page)) {
      return *failed;
    }
  }
  return exit_code_of(report.verdict);
}

ExitCode run_report(const ReportArguments& a) {
  const Attempt<Judging> judging = understand(a.words);
  if (!judging) return refuse(judging.error().text);
  if (const Attempt<void> can = expect_writable("--output", a.output); !can) {
    return refuse(can.error().text);
  }
  if (const Attempt<void> can = expect_writable("--svg", a.svg); !can) {
    return refuse(can.error().text);
  }
  Attempt<std::vector<JudgedRun>> runs = judged_runs(a.path, a);
  if (!runs) return refuse(runs.error().text);
  if (runs->front().foreign) return report_foreign(a, runs->front());
  if (!a.compare.empty()) {
    Attempt<std::vector<JudgedRun>> others = judged_runs(a.compare, a);
    if (!others) return refuse(others.error().text);
    if (others->front().foreign) return report_foreign(a, others->front());
    others->front().name = title_of(a.compare);
    runs->resize(1);
    runs->push_back(std::move(others->front()));
  }
  const JudgedRun& first = runs->front();
  if (!a.svg.empty()) {
    const std::string svg = conflict_svg_file(first.report, first.own.history);
    if (svg.empty()) {
      complain("nothing is violated in " + a.path + ", so there is no conflict to draw");
    } else if (const auto failed = write_out(a.svg, svg)) {
      return *failed;
    }
  }
  if (a.svg.empty() || !a.output.empty()) {
    HtmlReport html;
    html.title = title_of(a.path);
    html.grounding = judging->grounding;
    for (const JudgedRun& run : *runs) {
      const std::string folder = (fs::path(".") / run.path).parent_path().string();
      html.runs.push_back({run.name, &run.own, &run.report, power_losses_in(folder)});
    }
    if (const auto facts = read_run_facts(fs::path(first.path).parent_path().string())) {
      html.made_by = to_string(*facts);
    }
    if (!a.again.empty()) html.commands.push_back(a.again);
    const std::string output = a.output.empty() ? default_output(a.path) : a.output;
    if (const auto failed = write_out(output, html_report(html))) return *failed;
  }
  return exit_code_of(first.report.verdict);
}

}  // namespace

void add_report(CLI::App& program, Action& action) {
  const auto a = std::make_shared<ReportArguments>();
  CLI::App* command = program.add_subcommand(
      "report", "Draw a run as a self-contained HTML file, or its violation as SVG");
  add_path(*command, "history", a->path,
           "A history, - for standard input, or an artifact directory, whose shrunk run "
           "is shown first if it fails reliably");
  add_output_option(*command, a->output,
                    "The HTML file; by default report.html next to the history");
  command
      ->add_option("--svg", a->svg, "Write only the diagram of the violation; with -o, write both")
      ->type_name("FILE");
  command
      ->add_option("--compare", a->compare,
                   "A second history or artifact directory to show alongside")
      ->type_name("PATH");
  add_file_options(*command, a->words);
  add_claim_options(*command, a->words);
  add_foreign_options(*command, a->foreign);
  command->footer(
      "  causalcheck report causalcheck-out/memory-8157\n"
      "  causalcheck report run.jsonl -o run.html\n"
      "  causalcheck report run.jsonl --svg conflict.svg\n"
      "  causalcheck report before.jsonl --compare after.jsonl\n\n"
      "The file works offline. Only its timeline needs JavaScript; press ? there for keyboard "
      "shortcuts. `causalcheck explain` draws the same violation in the terminal. Exit codes "
      "are those of check.");
  command->callback([&action, a, command] {
    // A replay could come out otherwise, since the flags and the store may have changed.
    if (a->path != "-") {
      a->again = "causalcheck explain " + shell_word(a->path) +
                 given_flags(*command, {"--output", "--svg", "--compare"});
    }
    action = [a] { return run_report(*a); };
    if (!has_document_history(a->path)) return;
    action = sync_action(*command, {"--claim", "--output"}, [a] {
      return report_document(a->path, a->words.claim, a->again, a->output);
    });
  });
}

}  // namespace causalcheck::cli
