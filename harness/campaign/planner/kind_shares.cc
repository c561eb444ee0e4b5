#include "harness/campaign/planner/kind_shares.h"

#include <algorithm>
#include <cassert>
#include <chrono>

namespace causalcheck {

KindShares::KindShares(const KindDeck& deck, const std::map<std::string, Time>& earlier,
                       Time head_start) {
  for (const KindDeck::Card& card : deck.cards()) {
    const auto before = earlier.find(std::string(to_string(card.kind)));
    accounts_.push_back({card, before == earlier.end() ? Time() : before->second});
    if (card.kind == KindOfRun::kNoFaults) accounts_.back().earlier -= head_start;
    all_shares_ += card.share;
  }
}

std::size_t KindShares::place_of(KindOfRun kind) const {
  const auto found =
      std::ranges::find(accounts_, kind, [](const Account& one) { return one.card.kind; });
  assert(found != accounts_.end());
  return static_cast<std::size_t>(found - accounts_.begin());
}

Time KindShares::due_at(const Account& account) const {
  using Seconds = std::chrono::duration<double>;
  constexpr Seconds kFirstGuess{1e-5};
  const Seconds of_a_cost =
      all_costs_ == 0 ? kFirstGuess : Seconds(all_spent_) / static_cast<double>(all_costs_);
  const Seconds of_a_seed = account.seeds == 0
                                ? of_a_cost * account.card.cost
                                : Seconds(account.spent) / static_cast<double>(account.seeds);
  const Seconds by_then = account.earlier + account.spent + of_a_seed * (account.running + 0.5);
  return std::chrono::duration_cast<Time>(by_then * all_shares_ / account.card.share);
}

template <class Fits>
std::optional<KindOfRun> KindShares::first_due(Fits fits) const {
  const Account* first = nullptr;
  for (const Account& account : accounts_) {
    if (fits(account) && (first == nullptr || due_at(account) < due_at(*first))) first = &account;
  }
  return first == nullptr ? std::nullopt : std::optional(first->card.kind);
}

KindOfRun KindShares::next(bool only_short) const {
  const auto fits = [only_short](const Account& one) {
    return !only_short || is_short_script(one.card.kind) || one.card.kind == KindOfRun::kCascade;
  };
  return first_due(fits).value_or(accounts_.front().card.kind);
}

std::optional<KindOfRun> KindShares::next_owed(Time budget) const {
  // A kind whose seeds are all too large for the budget is given up.
  constexpr std::uint64_t kSeedsLeftOutMax = 16;
  return first_due([&](const Account& one) {
    if (one.seeds > 0 || one.earlier > Time()) return due_at(one) < budget;
    return one.running == 0 && one.seeds_left_out < kSeedsLeftOutMax;
  });
}

Time KindShares::lack_of(KindOfRun kind, Time work) const {
  const Account& account = accounts_[place_of(kind)];
  return std::chrono::duration_cast<Time>(work * (account.card.share / all_shares_)) -
         account.earlier - account.spent;
}

void KindShares::begin_seed(KindOfRun kind) { ++accounts_[place_of(kind)].running; }

void KindShares::end_seed(KindOfRun kind, Time took, bool runs) {
  Account& account = accounts_[place_of(kind)];
  --account.running;
  account.spent += took;
  all_spent_ += took;
  ++(runs ? account.seeds : account.seeds_left_out);
  if (runs) all_costs_ += account.card.cost;
}

}  // namespace causalcheck
