#include "harness/workload/table/kill_draws.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"

namespace causalcheck {
namespace kill_draws {
namespace {

/// None if the script has a handle: maintenance may end a watch, or wait for a transaction.
std::vector<Invocation> ways_to_maintain(const ApiMenu& menu, const CallScript& script) {
  std::vector<Invocation> ways;
  if (std::ranges::any_of(script,
                          [](const auto& entry) { return entry.invocation.keeps_handle(); }))
    return ways;
  std::ranges::copy_if(menu.methods, std::back_inserter(ways),
                       [](const Invocation& method) { return method.verb == ApiVerb::kMaintain; });
  return ways;
}

/// Makes `call` the first one after the trigger of `fault`. False if that would split a race.
bool add_at_trigger(const Invocation& call, std::uint32_t fault, CallScript& script) {
  const auto first = std::ranges::find_if(script, [fault](const ScriptEntry& entry) {
    return entry.due_fault == fault && entry.due_ms > 0;
  });
  if (first == script.begin() || first == script.end() ||
      (first->start != 0 && std::prev(first)->start != 0))
    return false;
  ScriptEntry& entry = *script.insert(first, {.verb = Verb::kInvoke, .invocation = call});
  entry.due_fault = fault;
  entry.due_ms = kDueAtTrigger;
  return true;
}

// Without maintenance a server seldom makes or renames a file within a few dozen calls.
FileAim draw_aim(bool has_maintenance, ShapeDraws& draws) {
  using enum FileAim::From;
  if (draws.one_in(3) || (!has_maintenance && !draws.one_in(3)))
    return {kTrigger, draws.below(draws.one_of<3>({4, 8, 32}))};
  return draws.one_in(2) ? FileAim{kCreation, draws.below(8)}
                         : FileAim{kRename, draws.below(draws.one_of<2>({2, 4}))};
}

}  // namespace
}  // namespace kill_draws

void aim_kills(const ScriptDraws& with, const LongFaultOptions& options) {
  Plan& plan = with.plan;
  if (!has_fault_sequence(plan) || (faults_of(options.kinds) & kWatchedLongFaults).empty()) return;
  const std::vector<Invocation> ways = kill_draws::ways_to_maintain(with.menu, plan.script);
  std::vector<LongFault> faults = long_faults_of(plan);
  for (std::uint32_t number = 0; number < faults.size(); ++number) {
    LongFault& fault = faults[number];
    // A second kill of the same nodes has to come while they recover.
    if (fault.aim || !can_be_aimed(fault) || fault.target == LongFault::Target::kSame ||
        with.draws.one_in(3))
      continue;
    const bool has_maintenance =
        !ways.empty() && !with.draws.one_in(4) &&
        kill_draws::add_at_trigger(with.draws.pick(ways), number, plan.script);
    fault.aim = kill_draws::draw_aim(has_maintenance, with.draws);
  }
  set_long_faults(std::move(faults), plan);
}

}  // namespace causalcheck
