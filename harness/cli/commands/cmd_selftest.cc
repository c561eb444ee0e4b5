#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "fixtures/bugs/planted_bug.h"
#include "fixtures/selftest.h"
#include "fixtures/sync/sync_bugs.h"
#include "harness/cli/commands/commands.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/interrupt.h"
#include "harness/cli/options/values.h"
#include "harness/cli/output.h"
#include "harness/cli/print/selftest_text.h"
#include "harness/cli/progress.h"
#include "harness/support/machine_limits.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

struct SelftestArguments {
  std::uint64_t twin_runs = SelftestOptions{}.twin_runs;
  std::uint64_t starts = SelftestOptions{}.starts;
  std::uint64_t shrinks = SelftestOptions{}.shrinks;
  std::uint32_t jobs = 0;
  std::vector<std::string> only{};
  bool is_quick = false;
  bool json = false;
};

/// The bugs that are asked for; when none is, all but those that take long. Errors: one that is not
/// known.
Attempt<std::vector<PlantedBug>> bugs_named(const std::vector<std::string>& names) {
  std::vector<PlantedBug> all = planted_bugs();
  if (names.empty()) {
    std::erase_if(all, [](const PlantedBug& bug) { return bug.only_by_name; });
    return all;
  }
  std::vector<PlantedBug> bugs;
  for (const std::string& name : names) {
    const auto bug = std::find_if(all.begin(), all.end(),
                                  [&](const PlantedBug& known) { return known.name == name; });
    if (bug == all.end()) {
      std::vector<std::string> known;
      for (const PlantedBug& one : all) known.emplace_back(one.name);
      return Refusal::because("there is no planted bug \"" + name + "\"; known are " +
                              listed(known) + did_you_mean(name, known, '"'));
    }
    const bool twice = std::any_of(bugs.begin(), bugs.end(),
                                   [&](const PlantedBug& one) { return one.name == name; });
    if (!twice) bugs.push_back(*bug);
  }
  return bugs;
}

ExitCode run_selftest(const SelftestArguments& arguments) {
  const Attempt<std::vector<PlantedBug>> bugs = bugs_named(arguments.only);
  if (!bugs) return refuse(bugs.error().text);
  const InterruptGuard interrupt;
  SelftestOptions options;
  options.starts = arguments.starts;
  options.shrinks = arguments.shrinks;
  options.is_quick = arguments.is_quick;
  options.twin_runs = arguments.twin_runs;
  options.jobs = arguments.jobs > 0 ? arguments.jobs : usable_processors();
  options.stop = &interrupt.requested();
  SelftestResult result;
  {
    ProgressLine line;
    options.progress = [&line](const SelftestProgress& progress) { line.show(progress); };
    result = run_selftest(*bugs, options);
  }
  print(arguments.json ? selftest_to_json(result) : selftest_to_text(result));
  if (!result.passes()) return ExitCode::kBreaks;
  return result.interrupted ? exit_code_of_interrupt() : ExitCode::kHolds;
}

}  // namespace

void add_selftest(CLI::App& program, Action& action) {
  const auto arguments = std::make_shared<SelftestArguments>();
  CLI::App* command = program.add_subcommand(
      "selftest", "Check that every planted bug is found and its bug-free control passes");
  command->add_option("--only", arguments->only, "Test only this planted bug; may be repeated")
      ->type_name("NAME");
  command->add_option("--runs", arguments->twin_runs, "Number of runs of each bug-free control")
      ->check(whole_number(1, 100'000'000))
      ->capture_default_str();
  command
      ->add_option("--starts", arguments->starts,
                   "Number of starting seeds for each form of each bug")
      ->check(whole_number(1, 100'000))
      ->capture_default_str();
  command
      ->add_option("--shrinks", arguments->shrinks,
                   "Number of failing runs to shrink for each form")
      ->check(whole_number(0, 100'000))
      ->capture_default_str();
  command->add_flag("--quick", arguments->is_quick,
                    "Stop shrinking at 8 events, which is enough to pass");
  command->add_option("--jobs", arguments->jobs, "Number of threads; one per processor by default")
      ->check(whole_number(1, 1024));
  command->add_flag("--sync")->description(
      "Test the bugs planted in the reference sync engine instead");
  command->add_flag("--json", arguments->json, "Print one JSON object");
  command->footer(
      "Fuzzes each deliberately wrong backend (fixtures/bugs/) as `fuzz planted:NAME OPTIONS` "
      "would, until it fails. It does the same for the rare form, whose bug triggers at most "
      "once per run (planted:NAME/rare), and runs the bug-free control (planted:NAME/twin) "
      "with the same options.\n\n"
      "For each form it prints\n"
      "  options          the flags that `fuzz` needs to find it\n"
      "  found            how many starting seeds found it\n"
      "  reported         the expected guarantees, and how often each was reported\n"
      "  median, worst    runs until found; the median must be at most 100 (rare form: 1,000)\n"
      "  found by         the scheduling strategy of the runs that found it\n"
      "  defect acted in  the share of operations affected; below 2 % in the rare form\n"
      "  shrunk to, in    the largest shrunk history (at most 8 events) and the longest CPU "
      "time for shrinking (at most 20 s)\n\n"
      "Examples:\n"
      "  causalcheck selftest\n"
      "  causalcheck selftest --only two-winners --runs 100000\n"
      "  causalcheck fuzz planted:hole --faults crash     see one such failure\n\n"
      "Exit code: 1 if a bug is missed, is reported as the wrong guarantee or exceeds a limit "
      "above, or if a control fails; otherwise 0, or 130 (SIGINT) or 143 (SIGTERM) if "
      "interrupted.");
  command->callback([&action, arguments, command] {
    action = [arguments] { return run_selftest(*arguments); };
    const auto is_sync_bug = [](const std::string& name) {
      return is_sync_engine("planted:" + name);
    };
    if (command->count("--sync") == 0 && std::ranges::none_of(arguments->only, is_sync_bug)) return;
    documents::HuntOptions hunt;
    if (command->count("--starts") > 0) hunt.starts = arguments->starts;
    if (command->count("--shrinks") > 0) hunt.shrinks = arguments->shrinks;
    if (command->count("--runs") > 0) hunt.twin_runs = arguments->twin_runs;
    action =
        sync_action(*command, {"--sync", "--only", "--runs", "--starts", "--shrinks", "--json"},
                    [arguments, hunt] {
                      return selftest_sync_engines(arguments->only, hunt, arguments->json);
                    });
  });
}

}  // namespace causalcheck::cli
