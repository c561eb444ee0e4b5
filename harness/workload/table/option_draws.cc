#include "harness/workload/table/option_draws.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "harness/workload/table/kind_table.h"

namespace causalcheck {
namespace {

/// Makes the numeric options of `plan` mostly the smallest ones, all at once.
void draw_small_options(const TableOffer& offer, Plan& plan) {
  ShapeDraws draws(split_mix(plan.seed) + 13);
  if (draws.one_in(4) && kind_of(plan) != KindOfRun::kSweep) return;  // a test has few sweeps
  for (const auto& [name, choices] : offer.options.members()) {
    // Zero and less often stand for "no limit".
    const auto size = [](const Datum& one) { return std::pair(one.number() <= 0, one.number()); };
    const auto least = std::ranges::min_element(choices.items(), {}, size);
    if (least->number() <= 0 || draws.one_in(6)) continue;
    plan.options[name] = static_cast<std::uint32_t>(least - choices.items().begin());
    if (plan.options[name] == 0) plan.options.erase(name);
  }
}

}  // namespace

void draw_options(const TableOffer& offer, Plan& plan) {
  ShapeDraws draws(split_mix(plan.seed) + 10);
  const std::uint32_t of_four = draws.one_of<8>({0, 2, 4, 4, 4, 4, 4, 4});
  const std::optional<KindOfRun> kind = kind_of(plan);
  const bool takes_turns = kind == KindOfRun::kOptionTour;
  if (plan.turn == 0U && !takes_turns) return;
  for (const auto& [name, choices] : offer.options.members()) {
    const auto count = static_cast<std::uint32_t>(choices.items().size());
    const std::uint32_t choice =
        takes_turns ? (plan.turn.value_or(0) + 1) % count : draws.below(count);
    if ((takes_turns || draws.between(1, 4) <= of_four) && choice != 0) plan.options[name] = choice;
  }
  if (kind == KindOfRun::kLife || kind == KindOfRun::kBurst || kind == KindOfRun::kSweep)
    draw_small_options(offer, plan);
}

}  // namespace causalcheck
