// The command behind a test in the user's runner. The adapter is that test, started once more.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstring>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/hosts/exec/debug_terminal.h"
#include "adapters/hosts/exec/exec_backend.h"
#include "adapters/hosts/exec/s3_launch.h"
#include "adapters/hosts/exec/store_folder.h"
#include "checker/visible.h"
#include "harness/campaign/named_test.h"
#include "harness/cli/commands/cmd_fuzz.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/backend_of.h"
#include "harness/cli/output.h"
#include "harness/cli/parent_watch.h"
#include "harness/report/annotation.h"
#include "harness/search/search_text.h"
#include "harness/search/small_first.h"
#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"
#include "harness/support/version.h"

namespace causalcheck::cli {
namespace {

struct TestArguments {
  std::string name{};
  std::string again{};
  std::string library_version{};
  std::string language{};
  std::string root{};
  std::vector<std::string> build{};
  bool reports_verdict = false;
  std::vector<std::string> program{};
  FuzzArguments fuzz{};
};

/// The shell command that starts the test as an adapter. It moves the protocol to descriptors 3 and
/// 4, so that the runner and a debugger keep the standard streams.
std::string serving_command(const TestArguments& a, const std::string& debug) {
  std::string command = "export CAUSALCHECK_SERVE=" + shell_word(a.name) + "; exec";
  if (!debug.empty() && debug != "1") command += ' ' + debug;
  for (const std::string& word : a.program) command += ' ' + shell_word(word);
  return command + " 3<&0 4>&1 >&2 <" + (debug.empty() ? "/dev/null" : DebugTerminal::input_path());
}

Result<std::unique_ptr<Backend>> start_test(const std::string& spec, const std::string& command,
                                            std::shared_ptr<RunnerReport> runner) {
  ChildSetup setup = setup_with_folder();
  setup.runner = std::move(runner);
  try {
    auto backend = start_adapter(spec, command, std::move(setup));
    if (!backend) return backend.error();
    return std::unique_ptr<Backend>(*std::move(backend));
  } catch (const AdapterMisuse& misuse) {
    return Error(ErrorCode::kUnavailable, misuse.what());
  }
}

/// The flags, with the variables on top from which `fuzz` derives other defaults.
FuzzArguments flags_of_test(const TestArguments& a, const TestVariables& variables) {
  FuzzArguments flags = a.fuzz;
  flags.backend = "test:" + a.name;
  if (!variables.out.empty()) flags.out = variables.out;
  if (variables.seed && flags.seeds.empty()) flags.seed = std::to_string(*variables.seed);
  if (!variables.faults.empty() && (variables.faults != flags.faults || !flags.faults_given)) {
    flags.faults = variables.faults;
    flags.faults_given = true;
    if (!flags.faults.contains("power-loss")) flags.file_system.clear();
  }
  return flags;
}

ExitCode exit_code_of_test(const TestOutcome& outcome, bool is_interrupted) {
  if (outcome.verdict == Verdict::kBreaks) return ExitCode::kBreaks;
  if (is_interrupted) return exit_code_of_interrupt();
  return outcome.failure ? exit_code_of(*outcome.failure) : exit_code_of(outcome.verdict);
}

/// Whether the test has skipped itself in its second process. Prints the reason.
bool prints_skip(const NamedTest& test) {
  const std::optional<std::string> reason = test.runner ? test.runner->skip() : std::nullopt;
  if (reason) print(*reason + '\n');
  return reason.has_value();
}

ExitCode run_test(const TestArguments& a) {
  if (const auto fits = check_library_version(a.library_version);
      !fits && !a.library_version.empty()) {
    return refuse(fits.error().text);
  }
  if (a.name.empty()) return refuse("--name: a test needs a name");
  if (a.fuzz.corpus.starts_with("s3://")) return refuse("--corpus: a test needs a directory");
  const Attempt<TestVariables> variables = read_test_variables();
  if (!variables) return refuse(variables.error().text);
  const NamedTest test{a.name,
                       mask_secrets(a.again),
                       *variables,
                       a.fuzz.corpus,
                       a.root,
                       a.build,
                       a.reports_verdict ? std::make_shared<RunnerReport>() : nullptr};
  const FuzzArguments flags = flags_of_test(a, *variables);
  Attempt<CampaignOptions> asked = campaign_of(flags);
  if (!asked) return refuse(asked.error().text);
  CampaignOptions& options = *asked;
  options.language = a.language;
  configure_campaign(test, options);
  if (flags.every_interleaving) options.first_seed = 1;
  if (const Attempt<void> valid = validate(options); !valid) return refuse(valid.error().text);
  const InterruptGuard interrupt;
  ignore_repeated_interrupts();
  const ParentWatch parent;
  options.stop = &interrupt.requested();
  options.keeps_unknown_runs = true;
  // The runner shows our output only at the end. Without a terminal, nobody is waiting.
  show_shrinking(options, [&a](const std::string& line) {
    std::ofstream("/dev/tty", std::ios::in) << visible(a.name) << ": " << line << '\n';
  });

  const auto make = [&] {
    return start_test(flags.backend, serving_command(a, variables->debug), test.runner);
  };
  options.make_backend = make;
  const Result<Tested> tested =
      variables->replay.empty() ? use_backend(flags, make, options) : Result<Tested>(Tested{});
  if (prints_skip(test)) return ExitCode::kSkipped;
  if (!tested) return refuse(tested.error().text, exit_code_of(tested.error()));
  if (variables->time) options.time = variables->time;
  std::string searched;
  const TestOutcome outcome = run_named_test(test, options, [&] {
    CampaignResult result = tested->small_first
                                ? run_small_first(options, tested->simulated).campaign
                                : run_campaign(options);
    if (tested->search) searched = search_to_text(tested->search->tally(), result);
    return result;
  });
  // The failure itself may be why a later process skips.
  if (outcome.verdict != Verdict::kBreaks && prints_skip(test)) return ExitCode::kSkipped;
  print(outcome.message + searched);
  print_to_stderr(outcome.warning);
  return exit_code_of_test(outcome, interrupt.requested());
}

}  // namespace

void add_test(CLI::App& program, Action& action) {
  const auto a = std::make_shared<TestArguments>();
  CLI::App* command = program.add_subcommand(
      "test", "Run one test for a test runner. The libraries call this command");
  command->add_option("command", a->program, "The command that starts the test as an adapter")
      ->required()
      ->type_name("WORD");
  command->add_option("--name", a->name, "Name of the test, under which its failures are saved")
      ->required()
      ->type_name("NAME");
  command->add_option("--again", a->again, "The runner's command for this test alone")
      ->required()
      ->type_name("COMMAND");
  command
      ->add_option("--library-version", a->library_version,
                   "Version of the library. It has to be of the same release as the program")
      ->type_name("VERSION");
  command->add_option("--language", a->language, "Language of the test, for lines to paste into it")
      ->type_name("node|python|go|rust|cpp");
  command->add_option("--root", a->root, "Directory of the test's package, with its kept failures")
      ->type_name("DIR");
  command
      ->add_option("--build", a->build,
                   "A flag or feature that selects the code under test; repeatable")
      ->allow_extra_args(false)
      ->type_name("WORD");
  command->add_flag("--reports-verdict", a->reports_verdict,
                    "The adapter's exit status is the verdict of its test runner");
  const std::size_t own = command->get_options().size();
  add_fuzz_flags(command, &a->fuzz);
  const std::vector<CLI::Option*> flags = command->get_options();
  for (std::size_t i = own; i < flags.size(); ++i) {
    const bool is_of_runner = flags[i]->get_group() == "Output" ||
                              flags[i]->check_name("--shard") || flags[i]->check_name("--resume");
    flags[i]->group("");  // the help of fuzz lists it
    if (is_of_runner) command->remove_option(flags[i]);
  }
  command->footer(
      "  causalcheck test --name cache --again 'make test' --time 5s -- ./cache_test\n\n"
      "Takes the flags of fuzz too, except those for output, --shard and --resume. Prints the "
      "message of the test's assertion, and exits as fuzz does. See docs/reference/tests.md.");
  command->callback([&action, a] { action = [a] { return run_test(*a); }; });
}

}  // namespace causalcheck::cli
