#include "harness/shrink/scripts/variations.h"

#include <algorithm>
#include <array>
#include <vector>

#include "harness/faults/cut_aim.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/plan/shape_draws.h"

namespace causalcheck {
namespace variations {
namespace {

// The first rounds move each cut by so many file calls. Stores gain more calls than they lose.
constexpr std::array kShifts{1, 2, -1, 3, 4, -2, 5, 6, -3, 7, 8, 9};
// The first rounds on a network only add so many milliseconds to each wait.
constexpr std::array kSlacks{1U, 3U, 10U, 30U, 100U, 300U};
constexpr std::uint32_t kRoundsOnSameLinks = 16;
constexpr std::uint32_t kAnyChoice = 1U << 20U;  // a run takes each choice modulo its range

void move_cut(FaultKind kind, std::vector<std::uint32_t>& choices, std::uint32_t round,
              ShapeDraws& draws) {
  constexpr std::size_t kChoicesOfALoss = 3;
  if (choices.empty()) choices.push_back(cut_aim::kAfterAnswer);
  const bool is_exact = choices[0] >= cut_aim::kAimExactly;
  const bool is_inside = is_exact || choices[0] % cut_aim::kAims != cut_aim::kAfterAnswer;
  const std::size_t first_loss = is_inside ? 2 : 1;
  choices.resize(std::max(choices.size(), first_loss + kChoicesOfALoss));
  const bool is_sweep = round < kShifts.size();
  if (is_exact) {
    const int shift = is_sweep ? kShifts.at(round) : static_cast<int>(draws.below(6)) - 1;
    const std::int64_t moved = std::int64_t{choices[1]} + shift;
    choices[1] = static_cast<std::uint32_t>(
        moved < 0 ? std::int64_t{choices[1]} + kShifts.back() - shift : moved);
  } else if (is_inside && (is_sweep || draws.one_in(2))) {
    choices[0] = cut_aim::kAimExactly;
    choices[1] = is_sweep ? round : draws.below(kShifts.size() / 2);
  }
  if (is_sweep) {
    // After each loss, one choice says whether the recovery is killed too, and the next one where.
    const std::size_t loss = kind == FaultKind::kPowerLoss ? kChoicesOfALoss : 0;
    for (std::size_t i = first_loss + loss;
         i + 1 < choices.size() && choices[i] % cut_aim::kOneRecoveryIn == 1; i += 2 + loss) {
      choices[i + 1] += static_cast<std::uint32_t>(kShifts.at(round));
    }
    return;
  }
  for (std::size_t i = first_loss; i < choices.size(); ++i) {
    if (draws.one_in(2)) choices[i] = draws.below(kAnyChoice);
  }
}

/// The second choice of an I/O error is the file call that fails, and that of a corruption its
/// file.
void move_damage(std::vector<std::uint32_t>& choices, std::uint32_t round, ShapeDraws& draws) {
  choices.resize(std::max<std::size_t>(choices.size(), 2));
  choices[1] += round + 1;
  for (std::size_t i = 2; i < choices.size() && round >= kShifts.size(); ++i) {
    if (draws.one_in(2)) choices[i] = draws.below(kAnyChoice);
  }
}

/// How the times of one round differ. A changed timeout scales them, and a later send adds to them.
struct Stretch {
  std::uint32_t percent = 100;
  std::uint32_t slack_ms = 0;
  bool is_even = true;  // otherwise some times stay, and the others get a part of the slack

  std::uint32_t of(std::uint32_t ms, ShapeDraws& draws) const {
    if (!is_even && draws.one_in(3)) return ms;
    const std::uint64_t more = is_even ? slack_ms : draws.between(0, slack_ms);
    return static_cast<std::uint32_t>(
        std::min<std::uint64_t>(std::uint64_t{ms} * percent / 100 + more, kNetworkWaitMsMax));
  }
};

/// A node that the script does not know of would carry messages around the fault.
void add_to_a_side(NetworkChange& change, std::uint32_t node, ShapeDraws& draws) {
  constexpr FaultSet kOfNodes{FaultKind::kCrash, FaultKind::kPause, FaultKind::kSkew};
  if (kOfNodes.contains(*change.fault) || draws.one_in(4)) return;
  (draws.one_in(2) ? change.from : change.to) |= static_cast<NodeMask>(1U << node);
}

}  // namespace
}  // namespace variations

CallScript varied_in_folder(CallScript script, std::uint32_t round) {
  ShapeDraws draws(round);
  for (ScriptEntry& entry : script) {
    if (entry.faults.size() != 1) continue;
    const FaultKind kind = entry.faults.front().kind;
    if (kind == FaultKind::kCrash || kind == FaultKind::kPowerLoss) {
      variations::move_cut(kind, entry.draws, round, draws);
    } else if (kind == FaultKind::kIoError || kind == FaultKind::kCorruption) {
      variations::move_damage(entry.draws, round, draws);
    }
  }
  return script;
}

Plan varied_on_network(Plan plan, std::uint32_t nodes, std::uint32_t round) {
  using variations::kSlacks;
  ShapeDraws draws(round);
  variations::Stretch stretch{.slack_ms = kSlacks.at(round % kSlacks.size())};
  if (round >= kSlacks.size()) {
    stretch.percent = draws.one_of<8>({50, 100, 100, 100, 150, 200, 300, 500});
    stretch.is_even = draws.one_in(4);
  }
  const bool is_far = round >= variations::kRoundsOnSameLinks;
  const bool widens = is_far && draws.one_in(2);
  if (is_far && draws.one_in(2)) plan.seed ^= round;
  // What follows `settle`, and the patience of calls, say how long a correct store may take.
  const std::size_t end = std::min(settle_in(plan.script) + 1, plan.script.size());
  for (std::size_t i = 0; i < end; ++i) {
    NetworkTiming& timing = plan.script[i].timing;
    NetworkChange& change = plan.script[i].change;
    timing.after_ms = stretch.of(timing.after_ms, draws);
    for (std::uint32_t* const count : {&timing.count, &change.count}) {
      if (*count > 0 && !stretch.is_even && draws.one_in(2))
        *count = draws.between(1, 2 * *count + 2);
    }
    if (!change.fault) continue;
    if (change.fault != FaultKind::kSkew && change.ms > 0 && change.ms < kUntilHealedMs) {
      const std::uint32_t ms = stretch.of(static_cast<std::uint32_t>(change.ms), draws);
      change.ms = static_cast<std::int32_t>(std::max(ms, 1U));
    }
    if (widens) variations::add_to_a_side(change, nodes - 1, draws);
  }
  return plan;
}

}  // namespace causalcheck
