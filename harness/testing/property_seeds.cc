#include "harness/testing/property_seeds.h"

#include <fmt/format.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "harness/campaign/named_test.h"
#include "harness/run/interrupted.h"
#include "harness/support/files/file_name.h"
#include "harness/support/files/files.h"
#include "harness/support/files/out_folder.h"
#include "harness/testing/test_program.h"

namespace causalcheck {

std::string PropertyCheck::again(const std::string& command) const {
  return fmt::format("CAUSALCHECK_SEED={} CAUSALCHECK_RUNS={} {}", seed, runs, command);
}

PropertyCheck spend_on_property(const PropertyBudget& budget, const CheckProperty& check) {
  // RapidCheck spreads the cases of a check over all sizes.
  constexpr std::uint64_t kRunsOfTimedCheck = 10;
  const auto began = std::chrono::steady_clock::now();
  std::uint64_t left = budget.runs.value_or(UINT64_MAX);
  for (PropertyCheck last{budget.seed};; ++last.seed) {
    last.runs = std::min<std::uint64_t>(left, budget.time ? kRunsOfTimedCheck : INT_MAX);
    last.failure = check(last.seed, static_cast<int>(last.runs));
    left -= last.runs;
    const bool is_late = budget.time && std::chrono::steady_clock::now() - began >= *budget.time;
    if (!last.failure.empty() || left == 0 || is_late || process_is_interrupted) return last;
  }
}

// A property may take any arguments, so only its seed can be saved.
std::string test_property(const std::string& test, const std::string& start, std::uint64_t seed,
                          std::uint64_t runs, const CheckProperty& check) {
  const Attempt<TestVariables> variables = read_test_variables();
  if (!variables) return variables.error().text;
  const std::string command = movable_test_command(test, start);
  const std::filesystem::path out =
      variables->out.empty() ? BackendTestOptions().out : variables->out;
  std::string name = test;
  std::ranges::replace(name, '/', '_');
  const std::string file = uploadable_name(name) + ".seed";
  const std::string shown = out / file;

  PropertyCheck last;
  if (std::ifstream saved(start / out / file); saved && !variables->seed) {
    if (!(saved >> last.seed >> last.runs))
      return shown + " has no seed and number of runs; delete it";
    last = spend_on_property({last.seed, last.runs}, check);
  }
  if (last.failure.empty()) {
    const PropertyBudget budget{variables->seed.value_or(seed),
                                variables->time ? variables->runs : variables->runs.value_or(runs),
                                variables->time};
    // In case the property crashes.
    fmt::print("Again: {}\n",
               budget.time
                   ? fmt::format("CAUSALCHECK_SEED={} CAUSALCHECK_TIME={}ms {}", budget.seed,
                                 std::chrono::ceil<std::chrono::milliseconds>(*budget.time).count(),
                                 command)
                   : PropertyCheck{budget.seed, budget.runs.value_or(runs)}.again(command));
    std::fflush(stdout);
    last = spend_on_property(budget, check);
  }
  if (last.failure.empty()) return {};
  Attempt<void> saved = make_out_folder(start / out);
  if (saved)
    saved = write_file_atomically(start / out / file, fmt::format("{} {}\n", last.seed, last.runs));
  return fmt::format("{}\nAgain: {}\n{}", last.failure, last.again(command),
                     saved ? "Saved: " + shown + "; it runs first until you delete it"
                           : "problem: the seed was not saved: " + saved.error().text);
}

}  // namespace causalcheck
