#include "harness/workload/disk/site_ledger.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace causalcheck {
namespace {

// In compiled code a site has a few stacks. A compiler that works at run time makes ever more.
constexpr std::uint32_t kStacksOwedMax = 32;

/// The last and the first.
std::size_t calls_owed(std::size_t calls) { return std::min<std::size_t>(calls, 2); }

}  // namespace

void SiteLedger::add_survey(std::uint64_t seed, const Survey& survey) {
  const std::lock_guard lock(mutex_);
  std::erase_if(surveys_, [this](const auto& earlier) { return !owes(earlier.second); });
  for (const auto& [site, calls] : survey) {
    const auto rank = std::distance(accounts_.lower_bound({site.fault, site.name}),
                                    accounts_.upper_bound({site.fault, site.name, UINT32_MAX}));
    accounts_.try_emplace(site, Account{.rank = static_cast<std::uint32_t>(rank)});
  }
  surveys_[seed] = survey;
}

bool SiteLedger::is_owed(const Survey::value_type& site) const {
  const Account& account = accounts_.at(site.first);
  if (account.rank > 0) return account.tries == 0 && account.rank < kStacksOwedMax;
  return account.tries < calls_owed(site.second) + (account.was_hit ? 0 : 1);
}

bool SiteLedger::owes(const Survey& survey) const {
  return std::ranges::any_of(survey, [this](const auto& site) { return is_owed(site); });
}

std::vector<SiteLedger::Turn> SiteLedger::take_turns(const Survey& survey, std::size_t count,
                                                     ShapeDraws& draws) {
  const std::lock_guard lock(mutex_);
  std::vector<const Survey::value_type*> sites;
  for (const Survey::value_type& site : survey) {
    sites.push_back(&site);
    std::swap(sites.back(), sites[draws.below(sites.size())]);
  }
  std::ranges::stable_sort(sites, {}, [this](const Survey::value_type* site) {
    const Account& account = accounts_.at(site->first);
    return std::tuple(!is_owed(*site), account.tries, account.rank);
  });
  sites.resize(std::min(count, sites.size()));
  std::vector<Turn> turns;
  for (const Survey::value_type* const site : sites) {
    const std::uint32_t tries = accounts_.at(site->first).tries++;
    const std::size_t calls = site->second;
    const std::size_t call = tries % 4 == 0 ? calls - 1 : tries % 4 == 1 ? 0 : draws.below(calls);
    const bool is_plain =
        tries < calls_owed(calls) || (tries > calls_owed(calls) && draws.one_in(2));
    turns.push_back({site->first, tries, call, is_plain});
  }
  return turns;
}

void SiteLedger::note_hit(const Site& site) {
  const std::lock_guard lock(mutex_);
  accounts_[site].was_hit = true;
}

std::size_t SiteLedger::owed_in(const Survey& survey) const {
  const std::lock_guard lock(mutex_);
  return static_cast<std::size_t>(
      std::ranges::count_if(survey, [this](const auto& site) { return is_owed(site); }));
}

std::set<std::uint64_t> SiteLedger::seeds_that_owe() const {
  const std::lock_guard lock(mutex_);
  std::set<std::uint64_t> seeds;
  for (const auto& [seed, survey] : surveys_) {
    if (owes(survey)) seeds.insert(seed);
  }
  return seeds;
}

std::uint32_t SiteLedger::fewest_tries() const {
  const std::lock_guard lock(mutex_);
  const auto least =
      std::ranges::min_element(accounts_, {}, [](const auto& one) { return one.second.tries; });
  return least == accounts_.end() ? 0 : least->second.tries;
}

}  // namespace causalcheck
