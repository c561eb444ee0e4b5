#include "adapters/folder/debugged_replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "harness/campaign/named_test.h"
#include "harness/campaign/replay/debugging.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/store/takes_turns.h"

namespace causalcheck {
namespace {

bool needs_child_process(const Plan& plan) {
  const auto threads = plan.environment.find(kThreadsVariable);
  const auto restarts = [](const ScriptEntry& entry) { return entry.is(Verb::kReopen); };
  return (threads != plan.environment.end() && threads->second != kPlainThreads) ||
         !(faults_of(plan.faults) & kFaultsOfFolder).empty() || plan.script.empty() ||
         std::ranges::any_of(plan.script, restarts);
}

}  // namespace

// The replay itself reports a variable or a file that does not parse.
bool replays_in_debugged_process() {
  const Attempt<TestVariables> variables = read_test_variables();
  if (!variables || variables->replay.empty() || !has_tracer()) return false;
  const Attempt<Recorded> recorded = recorded_at(variables->replay);
  if (!recorded) return false;
  if (!needs_child_process(recorded->plan)) return true;
  fmt::print(stderr,
             "causalcheck: this run needs the store in a child process, which your breakpoints do "
             "not reach. Run the test without a debugger, and with\n"
             "  CAUSALCHECK_DEBUG='gdb -ex \"break FUNCTION\" -ex run --args'\n");
  return false;
}

std::string debugger_of_child() {
  const Attempt<TestVariables> variables = read_test_variables();
  return !variables || variables->debug == "1" ? "" : variables->debug;
}

}  // namespace causalcheck
