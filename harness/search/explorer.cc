#include "harness/search/explorer.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "harness/search/surprises.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

// Bits of a footprint. Names beyond these share theirs, which costs runs and loses none.
constexpr std::size_t kNameBits = 62;
// Each step moves the clock, which only a step that does not say what it touches may notice.
constexpr std::uint64_t kClockBit = std::uint64_t{1} << 62U;
constexpr std::uint64_t kOrderOfCallsBit = std::uint64_t{1} << 63U;
constexpr Footprint kEverything{~std::uint64_t{0}, ~std::uint64_t{0}};

// Comparing steps takes the square of their number. Only a client that spins makes more than these.
constexpr std::size_t kTracedStepsMax = 2000;

std::uint32_t lowest(FiberSet set) { return static_cast<std::uint32_t>(std::countr_zero(set)); }

std::uint64_t hash_without(std::string_view id, std::string_view name) {
  std::uint64_t hash = 0;
  while (true) {
    const std::size_t at = name.find(id);
    hash = split_mix(hash + std::hash<std::string_view>()(name.substr(0, at)));
    if (at == std::string_view::npos) return hash;
    name.remove_prefix(at + id.size());
  }
}

}  // namespace

void Explored::add(const Explored& other) {
  interleavings += other.interleavings;
  behaviours += other.behaviours;
  steps += other.steps;
  steps_untold += other.steps_untold;
  draws += other.draws;
  wide_draws += other.wide_draws;
}

void Explored::keep_in(Bookmark& bookmark) {
  bookmark.keep(interleavings, behaviours, steps, steps_untold, draws, wide_draws);
}

void Explorer::run_begins(std::string_view id) {
  run_ = {};
  run_.id = id;
  trace_.clear();
  fork_of_step_.clear();
}

void Explorer::program_ends() {
  end_step();
  run_.guided = false;
}

std::uint32_t Explorer::pick(std::span<const std::uint32_t> fibers) {
  end_step();
  if (std::ranges::max(fibers) >= kTracedFibers) cannot_reduce();
  if (!run_.guided) return 0;
  const FiberSet ways = run_.sleepers.worth_trying(fibers);
  if (run_.depth == path_.size() && !add_fork_of_fibers(ways)) {
    run_.redundant = true;
    run_.guided = false;
    return 0;
  }
  if (!passes_fork(ways)) return 0;
  fork_of_step_.push_back(run_.depth - 1);
  run_.fiber = path_[run_.depth - 1].taken;
  run_.footprint = {kClockBit, 0};
  run_.told = false;
  run_.sleepers.step_begins(run_.fiber);
  return static_cast<std::uint32_t>(std::ranges::find(fibers, run_.fiber) - fibers.begin());
}

// False when all its ways are covered.
bool Explorer::add_fork_of_fibers(FiberSet ways) {
  Fork fork;
  fork.ways = ways;
  if (reduces() && !fork_of_step_.empty()) {
    const Fork& above = path_[fork_of_step_.back()];
    for (std::uint32_t fiber = 0; fiber < kTracedFibers; ++fiber) {
      if ((above.covered & only_fiber(fiber)) == 0) continue;
      if (above.steps[fiber].conflicts(above.steps[above.taken])) continue;
      fork.covered |= only_fiber(fiber);
      fork.steps[fiber] = above.steps[fiber];
    }
  }
  const FiberSet open = ways & ~fork.covered;
  if (open == 0) return false;
  // A failure with few switches is easier to read.
  fork.taken = (open & only_fiber(run_.fiber)) != 0 ? run_.fiber : lowest(open);
  fork.wanted = reduces() ? only_fiber(fork.taken) : ways;
  path_.push_back(fork);
  return true;
}

// False when the next fork of the path is not the one that this run has come to.
bool Explorer::passes_fork(FiberSet ways) {
  const Fork& fork = path_[run_.depth++];
  if (fork.ways == ways && fork.taken < 64 && (ways & only_fiber(fork.taken)) != 0) return true;
  run_.diverged = true;
  run_.guided = false;
  return false;
}

void Explorer::end_step() {
  if (!run_.guided || fork_of_step_.empty()) return;
  ++run_.counts.steps;
  if (!run_.told) ++run_.counts.steps_untold;
  run_.sleepers.step_ends(run_.fiber);
  if (!reduces()) return;
  const Footprint footprint = run_.told ? run_.footprint : kEverything;
  Footprint& known = path_[fork_of_step_.back()].steps[run_.fiber];
  if (known != Footprint{} && known != footprint) run_.diverged = true;
  known = footprint;
  if (fork_of_step_.size() <= kTracedStepsMax) trace_.add(run_.fiber, footprint);
}

void Explorer::touched(const Touches& touches) {
  if (touches.access == Touches::Access::kBlocked) return run_.sleepers.is_blocked(run_.fiber);
  run_.told = true;
  if (!run_.guided || !reduces() || touches.access == Touches::Access::kNone) return;
  const std::uint64_t name = hash_without(run_.id, touches.name);
  const auto place = static_cast<std::size_t>(std::ranges::find(names_, name) - names_.begin());
  if (place == names_.size()) names_.push_back(name);
  const bool writes = touches.access == Touches::Access::kWrite;
  (writes ? run_.footprint.writes : run_.footprint.reads) |= std::uint64_t{1} << place % kNameBits;
}

void Explorer::mark_call() {
  run_.sleepers.call_begins_or_ends(run_.fiber);
  if (options_.equivalence == Equivalence::kCalls) run_.footprint.writes |= kOrderOfCallsBit;
}

void Explorer::call_begins() {
  mark_call();
  if (run_.guided && reduces()) trace_.call_begins(run_.fiber);
}

void Explorer::call_ends() {
  run_.sleepers.call_ends();
  mark_call();
  if (run_.guided && reduces()) trace_.call_ends(run_.fiber);
}

void Explorer::falls_asleep() {
  if (!run_.guided) return;
  run_.slept = true;
  run_.sleepers.falls_asleep(run_.fiber);
  if (reduces()) run_.guided = false;  // it starts over anyway
}

void Explorer::cannot_reduce() {
  if (!run_.guided || !reduces()) return;
  run_.slept = true;
  run_.guided = false;  // it starts over
}

void Explorer::fault_may_strike(FaultSet kinds) {
  run_.next_draw = Draw::kFault;
  run_.faults = kinds;
}

std::uint32_t Explorer::draw(std::uint32_t n) {
  const Draw kind = std::exchange(run_.next_draw, Draw::kOfBackend);
  if (kind == Draw::kParameter)
    return one_of(parameters_to_try(run_.faults.nth(0), options_.nodes));
  // What a session draws when it is opened counts, too; what the last reads draw does not.
  const bool opens = fork_of_step_.empty() && !run_.diverged;
  if (!run_.guided && !opens) return 0;
  if (kind == Draw::kPause && !options_.time_matters && !run_.backend_drew) return 0;
  ++run_.counts.draws;
  if (kind == Draw::kOfBackend) {
    run_.backend_drew = true;
    if (n > kValuesTriedMax) ++run_.counts.wide_draws;
  }
  // What the step touches may depend on the answer, and who may still be surprised does.
  if (options_.surprises > 0) run_.footprint = kEverything;
  if (run_.surprises >= options_.surprises) return 0;
  const std::uint32_t value =
      one_of(kind == Draw::kFault ? faults_to_try(run_.faults) : values_to_try(n));
  if (value == 0) return 0;
  ++run_.surprises;
  if (kind == Draw::kFault) {
    run_.next_draw = Draw::kParameter;
    run_.faults = {static_cast<FaultKind>(value - 1)};
  }
  return value;
}

std::uint32_t Explorer::one_of(const std::vector<std::uint32_t>& values) {
  const FiberSet ways = (FiberSet{1} << values.size()) - 1;
  if (run_.depth == path_.size()) path_.push_back({.ways = ways, .wanted = ways});
  return passes_fork(ways) ? values[path_[run_.depth - 1].taken] : 0;
}

Equivalence Explorer::needed_by(const History& history) const {
  if (run_.slept || fork_of_step_.size() > kTracedStepsMax) return Equivalence::kNone;
  // Only slots that never start over can show that no equivalent run breaks real time.
  const bool slots_decide =
      slots_tell_order(history.declared) && history.declared.revisions != Revisions::kUntilDeleted;
  const bool is_blind = !slots_decide && history.declared.reads == Reads::kLatest;
  const bool at_stake = options_.equivalence == Equivalence::kConflicts && !run_.redundant &&
                        is_claimed(history.declared, Guarantee::kRealTime) &&
                        (is_blind || trace_.may_break_real_time(history));
  return at_stake ? Equivalence::kCalls : options_.equivalence;
}

Attempt<bool> Explorer::advance(const History& history) {
  if (run_.diverged || run_.depth < path_.size()) {
    return Refusal::because(
        "two runs with the same choices made different steps. A search needs a backend that takes "
        "all time and randomness from its Runtime, keeps nothing across a reset, and has the same "
        "names in each run for what it touches");
  }
  if (const Equivalence needed = needed_by(history); needed != options_.equivalence) {
    options_.equivalence = needed;
    *this = Explorer(options_);
    return true;
  }
  if (!run_.redundant) {
    run_.counts.interleavings = 1;
    run_.counts.behaviours = behaviours_.insert(behaviour_of(history)).second ? 1 : 0;
    explored_.add(run_.counts);
  }
  for (const StepTrace::Reversal& reversal : trace_.reversals()) {
    Fork& fork = path_[fork_of_step_[reversal.first]];
    if ((reversal.instead & (fork.wanted | fork.covered)) != 0) continue;
    fork.wanted |= only_fiber(lowest(reversal.instead));
  }
  return backtrack();
}

bool Explorer::backtrack() {
  for (; !path_.empty(); path_.pop_back()) {
    Fork& fork = path_.back();
    fork.covered |= only_fiber(fork.taken);
    if (const FiberSet open = fork.wanted & ~fork.covered; open != 0) {
      fork.taken = lowest(open);
      return true;
    }
  }
  return false;
}

void Explorer::keep_in(Bookmark& bookmark) {
  bookmark.keep(options_.equivalence, options_.surprises, options_.nodes, options_.time_matters);
  explored_.keep_in(bookmark);
  bookmark.keep_all(path_, [&](Fork& fork) {
    bookmark.keep(fork.ways, fork.wanted, fork.covered, fork.taken);
    for (Footprint& step : fork.steps) bookmark.keep(step.reads, step.writes);
  });
  bookmark.keep_all(names_);
  std::vector<std::uint64_t> seen(behaviours_.begin(), behaviours_.end());
  bookmark.keep_all(seen);
  behaviours_.insert(seen.begin(), seen.end());
}

}  // namespace causalcheck
