#include "harness/shrink/scripts/point_scripts.h"

#include <algorithm>
#include <set>
#include <utility>

#include "harness/shrink/scripts/drop_elements.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kEntriesToMovePointsIn = 16;

std::vector<ArmedPoint> armed_points_in(const CallScript& script) {
  std::vector<ArmedPoint> all;
  for (const ScriptEntry& entry : script)
    all.insert(all.end(), entry.points.begin(), entry.points.end());
  return all;
}

/// Without `count` of the points of the whole script, from number `first` on.
CallScript without_points(CallScript script, std::size_t first, std::size_t count) {
  std::size_t number = 0;
  for (ScriptEntry& entry : script) {
    for (ArmedPoint& point : std::exchange(entry.points, {})) {
      if (number < first || number >= first + count) entry.points.push_back(std::move(point));
      ++number;
    }
  }
  return script;
}

// A point that skips visits needs the calls that make them. And a client that tries the next node
// after a rejection needs a point at each.
bool move_points_to(std::size_t place, std::uint32_t nodes, ScriptTrials& trials) {
  std::vector<ArmedPoint> points = armed_points_in(trials.script());
  const bool skips = std::ranges::any_of(points, &ArmedPoint::skip);
  CallScript moved = without_points(trials.script(), 0, points.size());
  ScriptEntry& entry = moved[place];
  for (ArmedPoint& point : points) point.skip = 0;
  if (nodes > 0 && points.size() > 1 && entry.writes()) {
    const bool tried_once = std::exchange(entry.timing.tries_once, true);
    entry.points = {{points.back().name, 0, client_index(entry.client).value_or(0) % nodes}};
    if (trials.attempt(moved)) return true;
    entry.timing.tries_once = tried_once;
  }
  entry.points = std::move(points);
  return skips && trials.attempt(moved);
}

}  // namespace

void reduce_points(ScriptTrials& trials, std::uint32_t nodes) {
  const auto size = [&] { return trials.is_spent() ? 0 : armed_points_in(trials.script()).size(); };
  const auto drop = [&](std::size_t first, std::size_t count) {
    trials.attempt(without_points(trials.script(), first, count));
  };
  if (size() > 1) drop(0, size());
  drop_stretches(size, drop);
  if (size() == 0 || trials.script().size() > kEntriesToMovePointsIn) return;
  for (std::size_t place = settle_in(trials.script()); place-- > 0;) {
    if (move_points_to(place, nodes, trials)) return;
  }
}

std::vector<ScriptEntry> with_plainer_points(const ScriptEntry& entry) {
  std::vector<ScriptEntry> all;
  for (std::size_t i = 0; i < entry.points.size(); ++i) {
    all.push_back(without_points({entry}, i, 1).front());
    const std::uint32_t skip = entry.points[i].skip;
    for (const std::uint32_t fewer : std::set{0U, skip / 2, skip - 1}) {
      if (fewer < skip) all.emplace_back(entry).points[i].skip = fewer;
    }
  }
  return all;
}

}  // namespace causalcheck
