#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "checker/explain.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/checked_file.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/cli/print/json/keyed_report_json.h"
#include "harness/cli/print/json/report_json.h"
#include "harness/cli/run_files.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

struct CheckArguments {
  std::vector<std::string> paths{};
  JudgingWords words{};
  ForeignWords foreign{};
  bool json = false;
};

/// What one file came to.
struct Checked {
  ExitCode code = ExitCode::kBadArguments;
  std::string text{};
  nlohmann::ordered_json json{};
};

Attempt<Checked> check_one(const std::string& path, const CheckArguments& arguments) {
  if (has_document_history(path)) {
    Checked checked;
    const auto code = check_document(path, arguments.words.claim, checked.text, checked.json);
    if (!code) return code.error();
    checked.code = *code;
    return checked;
  }
  const Attempt<CheckedFile> file =
      check_file(recorded_history(path), arguments.words, arguments.foreign);
  if (!file) return file.error();
  Checked checked{exit_code_of(file->verdict()), {}, {}};
  if (arguments.json) {
    checked.json = file->foreign ? report_members(file->keyed, file->foreign->history)
                                 : report_members(file->report, file->own.history);
  } else {
    checked.text = file->foreign ? explain(file->keyed, file->foreign->history)
                                 : explain(file->report, file->own.history);
  }
  return checked;
}

/// Each under its name; the worst of them counts: breaks before what cannot be read before unknown.
ExitCode check_all(const CheckArguments& arguments) {
  std::vector<ExitCode> codes;
  auto files = nlohmann::ordered_json::array();
  for (const std::string& path : arguments.paths) {
    const Attempt<Checked> checked = check_one(path, arguments);
    codes.push_back(checked ? checked->code : ExitCode::kBadArguments);
    nlohmann::ordered_json entry{{"path", path}};
    if (checked) {
      if (arguments.json) entry.update(checked->json);
      if (!arguments.json) print(path + ":\n" + checked->text + '\n');
    } else {
      entry["verdict"] = to_string(Verdict::kUnknown);
      entry["error"] = {{"text", checked.error().text}};
      complain(checked.error().text);
    }
    if (arguments.json) files.push_back(std::move(entry));
  }
  const auto number = [&codes](ExitCode code) {
    return static_cast<std::uint64_t>(std::count(codes.begin(), codes.end(), code));
  };
  ExitCode worst = ExitCode::kHolds;
  for (const ExitCode code : {ExitCode::kUnknown, ExitCode::kBadArguments, ExitCode::kBreaks}) {
    if (number(code) > 0) worst = code;
  }
  if (arguments.json) {
    const Verdict verdict = worst == ExitCode::kBreaks  ? Verdict::kBreaks
                            : worst == ExitCode::kHolds ? Verdict::kHolds
                                                        : Verdict::kUnknown;
    print(json_object({{"verdict", to_string(verdict)}, {"files", std::move(files)}}));
  } else {
    print(fmt::format("{}: {} hold, {} break, {} unknown, {} not read\n",
                      counted(codes.size(), "file"), number(ExitCode::kHolds),
                      number(ExitCode::kBreaks), number(ExitCode::kUnknown),
                      number(ExitCode::kBadArguments)));
  }
  return worst;
}

ExitCode run_check(const CheckArguments& arguments) {
  // Documents have guarantees of their own for --claim.
  const bool of_documents =
      std::all_of(arguments.paths.begin(), arguments.paths.end(), has_document_history);
  const Attempt<Judging> judging = understand(of_documents ? JudgingWords() : arguments.words);
  if (!judging) return refuse(judging.error().text);
  if (arguments.paths.size() > 1) return check_all(arguments);
  Attempt<Checked> checked = check_one(arguments.paths.front(), arguments);
  if (!checked) return refuse(checked.error().text);
  print(arguments.json ? json_object(std::move(checked->json)) : checked->text);
  return checked->code;
}

}  // namespace

void add_check(CLI::App& program, Action& action) {
  const auto arguments = std::make_shared<CheckArguments>();
  CLI::App* command =
      program.add_subcommand("check", "Check a recorded history, from CausalCheck or another tool");
  command
      ->add_option("history", arguments->paths,
                   "One or more histories (docs/spec/history-format.md, "
                   "docs/reference/other-tools.md#formats) or artifact "
                   "directories, or - for standard input")
      ->required()
      ->type_name("PATH");
  add_file_options(*command, arguments->words);
  add_claim_options(*command, arguments->words);
  add_foreign_options(*command, arguments->foreign);
  command->add_flag("--json", arguments->json, "Print one JSON object");
  command->footer(
      "A history without a header is checked with latest reads, all four session guarantees, "
      "level causal and scope all; offsets are inferred from its lines. Options override the "
      "header.\n\n"
      "  causalcheck check run.jsonl\n"
      "  causalcheck check causalcheck-out/sqlite-8157\n"
      "  causalcheck check feed.jsonl --reads feed --level total\n"
      "  causalcheck check store/latest/history.edn --levels causal,read-atomic\n"
      "  causalcheck check recorded/*.jsonl\n\n"
      "Exit code: 0 holds, 1 breaks, 2 unknown, 3 invalid file or argument. With several "
      "files, 1 takes precedence over 3, and 3 over 2.");
  command->callback([&action, arguments, command] {
    action = [arguments] { return run_check(*arguments); };
    if (std::ranges::any_of(arguments->paths, has_document_history)) {
      action = sync_action(*command, {"--claim", "--json"}, action);
    }
  });
}

}  // namespace causalcheck::cli
