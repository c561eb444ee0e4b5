#include "harness/shrink/scripts/periods.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/script_edits.h"

namespace causalcheck {
namespace periods {
namespace {

constexpr std::size_t kSmallPeriodMax = 16;
constexpr std::size_t kRoundPeriods[] = {100, 128, 250, 256, 500, 512, 1000, 1024};

/// The places of the calls that the failure does not name, and that are of the commonest verb. If
/// that writes, all writes count, since a store mostly counts them together.
std::vector<std::size_t> fillers_of(const CallScript& script) {
  const auto verb_at = [&](std::size_t i) {
    return std::pair(script[i].verb, script[i].invocation.verb);
  };
  std::vector<std::size_t> places;
  std::map<std::pair<Verb, ApiVerb>, std::size_t> counts;
  for (std::size_t i = 0; i + 1 < script.size(); ++i) {
    if (!script[i].is_call() || script[i].is_involved || !script[i].faults.empty()) continue;
    places.push_back(i);
    ++counts[verb_at(i)];
  }
  if (places.empty()) return places;
  const std::size_t common =
      std::ranges::max(places, {}, [&](std::size_t i) { return counts[verb_at(i)]; });
  std::erase_if(places, [&](std::size_t i) {
    return script[common].writes() ? !script[i].writes() : verb_at(i) != verb_at(common);
  });
  return places;
}

/// `script` without the first or the last `count` of its `fillers`.
CallScript without_fillers(const CallScript& script, const std::vector<std::size_t>& fillers,
                           std::size_t count, bool from_end) {
  const auto first =
      from_end ? fillers.end() - static_cast<std::ptrdiff_t>(count) : fillers.begin();
  return sublist(script, [&](const ScriptEntry& entry) {
    return !std::binary_search(first, first + static_cast<std::ptrdiff_t>(count),
                               static_cast<std::size_t>(&entry - script.data()));
  });
}

bool drop(const CallScript& best, const TryScript& attempt) {
  std::vector<std::size_t> fillers = fillers_of(best);
  const bool is_long = best.size() > kLongList;
  const auto can_drop = [&](std::size_t count) {
    return count <= fillers.size() &&
           (attempt(without_fillers(best, fillers, count, true)) ||
            (!is_long && attempt(without_fillers(best, fillers, count, false))));
  };
  for (std::size_t count = fillers.size(); count > 1 && best.size() - count <= kLongList; --count) {
    if (can_drop(count)) return true;
  }
  const auto can_drop_multiples = [&](std::size_t period) {
    if (!can_drop(period)) return false;
    for (std::size_t times = std::bit_floor(best.size() / period); times > 0; times /= 2) {
      fillers = fillers_of(best);
      can_drop(times * period);
    }
    return true;
  };
  for (std::size_t period = 2; is_long && period <= kSmallPeriodMax && best.size() <= 8 * kLongList;
       ++period) {
    if (can_drop_multiples(period)) return true;
  }
  return is_long && std::ranges::any_of(kRoundPeriods, can_drop_multiples);
}

}  // namespace
}  // namespace periods

bool drop_periods(const CallScript& best, const TryScript& attempt) {
  return periods::drop(best, attempt);
}

}  // namespace causalcheck
