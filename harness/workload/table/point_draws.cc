#include "harness/workload/table/point_draws.h"

#include <algorithm>
#include <span>

#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"
#include "harness/workload/table/kind_table.h"

namespace causalcheck {
namespace {

// Of one name in a run. The shrinker has to drop all but a few.
constexpr std::uint32_t kArmedEntriesMax = 200;

/// The last reads check what the faults have done, so none of them gets a point.
std::span<ScriptEntry> entries_to_arm(std::uint32_t nodes, CallScript& script) {
  std::size_t end = settle_in(script);
  if (nodes > 0) return std::span(script).first(std::min(end + 1, script.size()));
  const auto may_change_store = [](const ScriptEntry& entry) {
    const ApiVerb verb = entry.invocation.verb;
    return entry.is_call() && verb != ApiVerb::kDrain &&
           (entry.writes() || verb == ApiVerb::kMaintain || verb == ApiVerb::kSync);
  };
  while (end > 0 && !may_change_store(script[end - 1])) --end;
  return std::span(script).first(end);
}

void arm_point(const std::string& name, std::uint32_t nodes, ShapeDraws& draws,
               std::span<ScriptEntry> entries) {
  if (draws.one_in(3)) entries = entries.subspan(draws.below(entries.size()));
  if (draws.one_in(3)) entries = entries.first(1 + draws.below(entries.size()));
  const auto count = static_cast<std::uint32_t>(entries.size());
  const std::uint32_t rarity = std::clamp<std::uint32_t>(draws.one_of<6>({1, 2, 4, 8, 24, count}),
                                                         1 + count / kArmedEntriesMax, count);
  const std::uint32_t skips = draws.one_of<4>({1, 3, 10, 50});
  const bool has_one_victim = draws.one_in(3);
  const std::uint32_t victim = draws.below(std::max(nodes, 1U));
  for (ScriptEntry& entry : entries) {
    if ((nodes == 0 && !entry.is(Verb::kInvoke)) || !draws.one_in(rarity)) continue;
    ArmedPoint point{name, draws.one_in(2) ? 0 : draws.below(skips)};
    if (nodes > 0) {
      const std::uint32_t home = client_index(entry.client).value_or(0) % nodes;
      point.node = has_one_victim ? victim : draws.one_in(3) ? home : draws.below(nodes);
    }
    // Several in a row outlast the store's retries.
    for (std::uint32_t left = draws.one_in(6) ? draws.between(2, 6) : 1; left > 0; --left) {
      entry.points.push_back(point);
      ++point.skip;
    }
  }
}

}  // namespace

bool arm_points(const std::set<std::string>& names, std::uint32_t nodes, Plan& plan) {
  const bool has_own_target = plan.turn && kind_of(plan) != KindOfRun::kSmallProgram;
  if (names.empty() || has_own_target || !is_of_api(plan.script) ||
      calls_in_bursts(plan.script) > 0)
    return false;
  const std::span<ScriptEntry> entries = entries_to_arm(nodes, plan.script);
  const std::uint64_t seed = split_mix(plan.seed) + 41;
  const std::uint32_t names_per_armed = ShapeDraws(seed).one_of<6>({0, 1, 1, 2, 2, 6});
  if (entries.empty() || names_per_armed == 0) return false;
  const std::uint64_t faults_before = size_of(plan.script).faults;
  for (ScriptEntry& entry : entries) entry.points.clear();
  for (const std::string& name : names) {
    std::uint64_t own_seed = seed;
    for (const char byte : name) own_seed = split_mix(own_seed + static_cast<unsigned char>(byte));
    ShapeDraws draws(own_seed);
    if (draws.one_in(names_per_armed)) arm_point(name, nodes, draws, entries);
  }
  return size_of(plan.script).faults != faults_before;
}

}  // namespace causalcheck
