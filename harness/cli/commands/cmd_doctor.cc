#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/table_offer.h"
#include "checker/visible.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/options/judging_options.h"
#include "harness/cli/output.h"
#include "harness/cli/print/json/json_object.h"
#include "harness/doctor/doctor.h"
#include "harness/doctor/examiner.h"
#include "harness/doctor/missing_methods.h"
#include "harness/formats/json/json_codec.h"
#include "harness/run/run.h"
#include "harness/run/schedule/watchdog.h"
#include "harness/store/backend_powers.h"
#include "harness/store/offers_api.h"
#include "harness/store/parsed_offers.h"
#include "harness/support/refusal.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"
#include "harness/workload/survey/api_survey.h"

namespace causalcheck::cli {
namespace {

// Real servers restart, and calls of theirs wait for their deadlines.
constexpr std::chrono::minutes kCheckLimit{5};

struct DoctorArguments {
  std::string backend{};
  std::vector<std::string> only{};
  JudgingWords words{};
  bool list = false;
  bool json = false;
};

std::string_view word(CheckOutcome outcome) {
  switch (outcome) {
    case CheckOutcome::kPassed:
      return "passed";
    case CheckOutcome::kFailed:
      return "FAILED";
    case CheckOutcome::kSkipped:
      return "skipped";
  }
  return "skipped";
}

std::string to_text(const DoctorCheck& check, const CheckResult& result) {
  std::string text = fmt::format("  {:<26} {}\n", check.name, word(result.outcome));
  if (result.broke_down) {
    text += fmt::format("    came      {}\n", result.came);
  } else if (result.outcome == CheckOutcome::kFailed) {
    text += fmt::format("    expected  {}\n    came      {}\n    usually   {}\n", result.expected,
                        result.came, result.cause);
    if (!result.add.empty()) text += fmt::format("    add       {}\n", result.add);
  } else if (!result.came.empty()) {
    text.insert(text.size() - 1, ": " + result.came);
  }
  return text;
}

ExitCode list_checks(bool as_json) {
  nlohmann::ordered_json json = nlohmann::ordered_json::array();
  for (const DoctorCheck& check : doctor_checks()) {
    json.push_back({{"check", check.name}, {"expected", check.expected}, {"cause", check.cause}});
    if (!as_json) print(fmt::format("{}\n    {}\n", check.name, check.expected));
  }
  if (as_json) print(dump_json(json, 2) + '\n');
  return ExitCode::kHolds;
}

/// The checks to run. Errors: a name that no check has.
Attempt<std::vector<DoctorCheck>> chosen(const std::vector<std::string>& only) {
  if (only.empty()) return doctor_checks();
  std::vector<DoctorCheck> checks;
  for (const std::string& name : only) {
    const auto found = std::find_if(doctor_checks().begin(), doctor_checks().end(),
                                    [&](const DoctorCheck& check) { return check.name == name; });
    if (found == doctor_checks().end()) {
      std::vector<std::string> names;
      for (const DoctorCheck& check : doctor_checks()) names.emplace_back(check.name);
      return Refusal::because("there is no check \"" + name +
                              "\"; `causalcheck doctor --list` names them" +
                              did_you_mean(name, names, '"'));
    }
    checks.push_back(*found);
  }
  return checks;
}

nlohmann::ordered_json json_of(const DoctorCheck& check, const CheckResult& result) {
  nlohmann::ordered_json json{{"check", check.name}, {"outcome", word(result.outcome)}};
  if (!result.came.empty()) json["came"] = result.came;
  if (result.outcome == CheckOutcome::kFailed && !result.broke_down) {
    json["expected"] = result.expected;
    json["cause"] = result.cause;
    if (!result.add.empty()) json["add"] = result.add;
  }
  return json;
}

/// What the checks came to, those that were made.
struct Examination {
  std::vector<const DoctorCheck*> failed{};
  std::size_t passed = 0;
  std::size_t skipped = 0;
  std::size_t left_out = 0;
  bool interrupted = false;
  bool is_undecided = false;
  nlohmann::ordered_json checks = nlohmann::ordered_json::array();

  void add(const DoctorCheck& check, const CheckResult& result) {
    if (result.outcome == CheckOutcome::kFailed) failed.push_back(&check);
    passed += result.outcome == CheckOutcome::kPassed ? 1 : 0;
    skipped += result.outcome == CheckOutcome::kSkipped ? 1 : 0;
    is_undecided = is_undecided || result.is_undecided;
    checks.push_back(json_of(check, result));
  }
};

/// Makes one check after the other, and tells people of each as soon as it has ended.
Examination examine(const std::vector<DoctorCheck>& checks, Examiner& examiner,
                    const DoctorArguments& a, const InterruptGuard& interrupt) {
  Watchdog watchdog(kCheckLimit);
  std::string_view current;
  Watch watch(watchdog.list(), [&] {
    return fmt::format("the check {} of {} does not finish: a call of the backend blocks\n",
                       current, a.backend);
  });
  Examination all;
  for (const DoctorCheck& check : checks) {
    current = check.name;
    watch.arm();
    const CheckResult result = examiner.run(check);
    watch.disarm();
    // What fails then may have had its servers and processes interrupted, too.
    all.interrupted = interrupt.requested() && result.outcome != CheckOutcome::kPassed;
    if (all.interrupted) break;
    all.add(check, result);
    if (!a.json) {
      print(to_text(check, result));
      std::fflush(stdout);
    }
    all.interrupted = interrupt.requested() && &check != &checks.back();
    if (result.broke_down || all.interrupted) break;
  }
  all.left_out = checks.size() - all.passed - all.failed.size() - all.skipped;
  return all;
}

std::string summary_of(const Examination& all) {
  std::string text =
      fmt::format("{} passed, {} failed, {} skipped\n", all.passed, all.failed.size(), all.skipped);
  if (all.interrupted) {
    text += fmt::format("{}: {} left out\n", interrupted_by(), counted(all.left_out, "check"));
  } else if (all.left_out > 0) {
    text +=
        fmt::format("Fix that first: {} more checks would fail in the same way.\n", all.left_out);
  } else if (all.failed.size() > 1) {
    text += fmt::format("Fix {} first: it may be the cause of the others.\n",
                        all.failed[first_to_mend(all.failed)]->name);
  }
  return text;
}

std::string missing_text(const std::vector<MissingMethod>& missing) {
  std::string text;
  for (const MissingMethod& one : missing)
    text += fmt::format("  {:<16} {}\n", one.name, one.finds);
  return text.empty() ? text
                      : "\nIf the store has them, these optional methods would also find:\n" + text;
}

std::optional<ApiFindings> api_findings(Examiner& examiner, const SettingsOverride& settings,
                                        const InterruptGuard& interrupt) {
  Backend* const backend = examiner.with_api();
  if (backend == nullptr) return std::nullopt;
  Runner runner(*backend, {.settings = settings, .instance = "doctor"});
  std::optional<std::string> problem;
  ApiFindings found = examine_api(offer_of(powers_of(*backend).api), [&](const Plan& plan) {
    if (problem || interrupt.requested()) return static_cast<const History*>(nullptr);
    const RunResult run = runner.run(plan);
    if (run.failure) problem = run.failure->text;
    return run.failure ? nullptr : &runner.bare_history();
  });
  if (problem) found.failure = problem;
  return found;
}

std::string api_text(const ApiFindings& found) {
  std::string text = fmt::format("  {:<26} {}\n", "whole-api", found.failure ? "FAILED" : "passed");
  if (found.failure)
    text += fmt::format("    came      {}; fuzz shows the calls\n", *found.failure);
  text += fmt::format("    verbs     {}\n", visible(listed(found.methods)));
  for (const auto& [what, why] : found.left_out) {
    text += fmt::format("    left out  {}: {}\n", visible(what), why);
  }
  if (found.declarations.empty()) return text;
  return text + "\nThe store also kept these. If it promises them, add them to its contract:\n  " +
         listed(found.declarations) + "\n\n";
}

std::string summary_json(const Examination& all, const std::string& backend,
                         const std::vector<MissingMethod>& missing,
                         const std::optional<ApiFindings>& api) {
  nlohmann::ordered_json json{
      {"backend", backend}, {"checks", all.checks}, {"failed", all.failed.size()}};
  if (!all.failed.empty()) json["mend_first"] = all.failed[first_to_mend(all.failed)]->name;
  for (const MissingMethod& one : missing) json["missing_methods"][one.name] = one.finds;
  if (api) {
    json["api"] = {{"methods", api->methods},
                   {"not_tested", api->left_out},
                   {"declarations", api->declarations}};
    if (api->failure) json["api"]["came"] = *api->failure;
  }
  json["left_out"] = all.left_out;
  json["interrupted"] = all.interrupted;
  return json_object(std::move(json));
}

ExitCode run_doctor(const DoctorArguments& a) {
  if (a.list) return list_checks(a.json);
  if (a.backend.empty()) return refuse("name a backend to examine, or --list. See --help");
  const Attempt<std::vector<DoctorCheck>> checks = chosen(a.only);
  if (!checks) return refuse(checks.error().text);
  const Attempt<Judging> declared = understand(a.words);
  if (!declared) return refuse(declared.error().text);
  const InterruptGuard interrupt;
  const auto make = [](const std::string& name) { return backend_of(name); };
  Examiner examiner(a.backend, make, declared->settings);
  if (const Result<void> begun = examiner.begin(); begun.has_error()) {
    return refuse(begun.error().text, exit_code_of(begun.error()));
  }
  if (!a.json) print(a.backend + "\n");
  Backend* const with_api = examiner.with_api();
  // The checks are those of a store with put and get of strings.
  const bool applies = with_api == nullptr || offer_of(powers_of(*with_api).api).takes_cascade;
  if (!applies && !a.only.empty())
    return refuse("--check needs a store with put and get of strings");
  Examination all = applies ? examine(*checks, examiner, a, interrupt) : Examination{};
  const bool passed = a.only.empty() && all.failed.empty() && !all.interrupted;
  const std::optional<ApiFindings> api =
      passed ? api_findings(examiner, declared->settings, interrupt) : std::nullopt;
  static const DoctorCheck kOfApi{.name = "whole-api"};
  if (api && api->failure) all.failed.push_back(&kOfApi);
  if (api && !api->failure) ++all.passed;
  if (api && !a.json) print(api_text(*api));
  const std::vector<MissingMethod> missing =
      passed ? examiner.missing() : std::vector<MissingMethod>();
  print(a.json ? summary_json(all, a.backend, missing, api)
               : missing_text(missing) + summary_of(all));
  if (!all.failed.empty()) return ExitCode::kBreaks;
  if (all.interrupted) return exit_code_of_interrupt();
  return all.is_undecided ? ExitCode::kUnknown : ExitCode::kHolds;
}

}  // namespace

void add_doctor(CLI::App& program, Action& action) {
  const auto a = std::make_shared<DoctorArguments>();
  CLI::App* command =
      program.add_subcommand("doctor", "Run conformance checks on an adapter before you fuzz it");
  command->add_option("backend", a->backend, "The backend to check, written as for `fuzz`")
      ->type_name("BACKEND");
  command->add_option("--check", a->only, "Run only this check; may be repeated")
      ->type_name("NAME");
  add_key_options(*command, a->words);
  add_disposable_flag(*command);
  command->add_flag("--list", a->list, "List the checks and what each expects");
  command->add_flag("--json", a->json, "Print one JSON object");
  command->footer(
      "  causalcheck doctor memory\n"
      "  causalcheck doctor fs:/tmp/store --check payloads\n"
      "  causalcheck doctor --list\n\n"
      "A failed check prints the expected and actual results, the likely cause and, if it has "
      "one, a one-line fix. The remaining checks are skipped if the backend exits, prints an "
      "invalid response or rejects basic calls. Each run uses new keys, so old data does not "
      "affect it.\n\n"
      "Exit code: 0 no check failed, 1 a check failed, 2 this process kept being suspended, 4 the "
      "backend could not be started, 5 a call never returned, 130 or 143 interrupted before any "
      "failure.");
  command->callback([&action, a, command] {
    action = unless_sync(*command, a->backend, [a] { return run_doctor(*a); });
  });
}

}  // namespace causalcheck::cli
