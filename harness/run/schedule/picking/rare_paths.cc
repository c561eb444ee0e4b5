#include "harness/run/schedule/picking/rare_paths.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace causalcheck {
namespace {

// A draw from so few values mostly picks a node or a side.
constexpr std::uint32_t kNarrowMax = 8;
// What is rare is mostly trouble. A run still has to get somewhere, so it has no more than so many
// rare answers, and none before its first call has ended.
constexpr std::uint32_t kRareAnswersMax = 128;
constexpr std::uint32_t kSleepyPercent = 50;

}  // namespace

void RarePaths::begin(Choices& choices) {
  choices_ = &choices;
  const auto one_of = [this](std::array<std::uint32_t, 3> values) { return values[below(3)]; };
  habits_.rare_value = one_of({60, 75, 90});
  habits_.same_value = one_of({0, 50, 80});
  habits_.stay = one_of({0, 50, 80});
  habits_.nap = one_of({5, 15, 35});
  habits_.sleepy_places = one_of({0, 20, 33});
  habits_.nap_steps = one_of({6, 12, 24});
  first_place_ = choices.unrecorded_bits() | 1U;
  steps_ = rare_answers_ = 0;
  a_call_ended_ = false;
  walkers_.clear();
  for (Range& range : ranges_) range.n = 0;
}

[[gnu::noinline]] void RarePaths::add_walkers(std::uint32_t up_to) {
  walkers_.resize(up_to + std::size_t{1});
}

inline RarePaths::Walker& RarePaths::walker(std::uint32_t fiber) {
  if (fiber >= walkers_.size()) [[unlikely]]
    add_walkers(fiber);
  return walkers_[fiber];
}

inline RarePaths::Walker& RarePaths::does(std::uint32_t fiber, Action action) {
  Walker& one = walker(fiber);
  if (one.place != 0) one.place = split_mix(one.place + action);
  if (Range* const range = std::exchange(one.drew, nullptr)) range->led_to(action);
  return one;
}

// The ends of a wide range count as rare until they lead nowhere. In a narrow one 0 is the usual
// value, and another one is rare once it has led to a draw of its own.
[[gnu::noinline]] void RarePaths::Range::led_to(Action action) {
  const auto listed = std::find(rare.begin(), rare.end(), last);
  if (listed != rare.end()) {
    if (usual == action) rare.erase(listed);
  } else if (n > kNarrowMax || last == 0) {
    usual = action;
  } else if (usual && usual != action && action > kEdgeOfCall) {
    rare.push_back(last);
  }
}

void RarePaths::call_begins(std::uint32_t fiber) { does(fiber, kEdgeOfCall).place = first_place_; }

void RarePaths::call_ends(std::uint32_t fiber) {
  does(fiber, kEdgeOfCall).place = 0;
  a_call_ended_ = true;
}

void RarePaths::step(std::uint32_t fiber) {
  ++steps_;
  Walker& one = does(fiber, kStep);
  if (one.place == 0) return;
  const bool is_sleepy = Choices::bounded(one.place, 100) < habits_.sleepy_places;
  if (!percent(habits_.nap + (is_sleepy ? kSleepyPercent : 0))) return;
  one.wakes = steps_ + habits_.nap_steps / 2 + below(habits_.nap_steps);
}

RarePaths::Range& RarePaths::range_of(std::uint32_t n) {
  Range& range = ranges_[n % ranges_.size()];
  if (range.n != n) {
    range.n = n;
    range.last = below(n);
    range.usual.reset();
    range.rare.clear();
    if (n > kNarrowMax) range.rare = {0, 1, 2, 3, n - 1};
  }
  return range;
}

std::uint32_t RarePaths::draw(std::uint32_t fiber, std::uint32_t n) {
  Walker& one = does(fiber, n);
  Range& range = range_of(n);
  one.drew = &range;
  const bool may_be_rare =
      a_call_ended_ && rare_answers_ < kRareAnswersMax && range.usual && !range.rare.empty();
  if (may_be_rare && percent(habits_.rare_value)) {
    ++rare_answers_;
    range.last = range.rare[below(static_cast<std::uint32_t>(range.rare.size()))];
  } else if (n > kNarrowMax || !range.rare.empty() || !percent(habits_.same_value)) {
    range.last = below(n);
  }
  return range.last;
}

// Any that does not nap; when all do, the one that wakes first.
std::uint32_t RarePaths::pick(const IdSet& ready, std::optional<std::uint32_t> current) {
  if (current && walker(*current).wakes <= steps_ && percent(habits_.stay)) return *current;
  std::uint32_t best = 0;
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  for (const std::uint32_t fiber : ready) {
    const std::uint64_t turn = std::max(walker(fiber).wakes, steps_) << 16U | below(1U << 16U);
    best = turn < least ? fiber : best;
    least = std::min(least, turn);
  }
  walker(best).wakes = 0;
  return best;
}

}  // namespace causalcheck
