// The planner with a fake clock: the share of each kind, a busy machine, and a slow store.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "harness/campaign/planner/default_budget.h"
#include "harness/campaign/planner/run_planner.h"
#include "tests/typical_stores.h"

namespace causalcheck {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A campaign of one job, whose runs only move its clock.
class FakeCampaign {
 public:
  explicit FakeCampaign(const TypicalStore& store) : deck(store.deck()) {
    options.plan = store.options;
    options.plans_evidence = true;
    use_default_budget(options);
  }

  void run() {
    const WorkClock clock(options, {[this] { return now; }, [this] { return share; }});
    RunPlanner planner(options, clock, false);
    JobPace pace(options);
    const PlannedWorker worker{TargetSupport::kNone, &deck, &pace};
    CampaignSummary summary;
    for (std::uint64_t seed = 1;; ++seed) {
      const RunPlanner::Step step =
          planner.next(0, worker, seed <= options.runs.value_or(UINT64_MAX), summary);
      is_out_of_time = step.action == RunPlanner::Step::Action::kOutOfTime;
      if (step.action != RunPlanner::Step::Action::kNextSeed) return;
      while (step.kind && deck.kind_of(seed) != step.kind) ++seed;
      if (kinds.empty()) {
        pace.begin_trial();
        work(trials);
        pace.end_trial();
      }
      const KindOfRun kind = kinds.emplace_back(deck.kind_of(seed));
      // A soak run goes on for as long as it may.
      const Time cost = cost_of(kind);
      const Time took =
          kind == KindOfRun::kLife ? std::min(cost, pace.time_of_seed().value_or(cost)) : cost;
      work(took);
      spent[kind] += took;
      planner.end_step(0, worker, true);
    }
  }

  [[nodiscard]] double wanted_share(KindOfRun kind) const {
    double all = 0;
    for (const KindDeck::Card& card : deck.cards()) all += card.share;
    return std::ranges::find(deck.cards(), kind, &KindDeck::Card::kind)->share / all;
  }

  void expect_shares_within_a_factor_of_two() {
    if (!options.runs && spent.contains(KindOfRun::kNoFaults)) {
      EXPECT_EQ(kinds.front(), KindOfRun::kNoFaults);
      spent[KindOfRun::kNoFaults] -= seconds(1);  // their head start
    }
    Time all{};
    for (const auto& [kind, time] : spent) all += time;
    for (const KindDeck::Card& card : deck.cards()) {
      const double got = std::chrono::duration<double>(spent[card.kind]) / all;
      EXPECT_THAT(got / wanted_share(card.kind), testing::AllOf(testing::Gt(0.5), testing::Lt(2)))
          << to_string(card.kind);
    }
  }

  const KindDeck deck;
  CampaignOptions options{};
  double share = 1;  // of a processor
  Time trials{};
  std::function<Time(KindOfRun)> cost_of = [](KindOfRun) { return milliseconds(20); };
  Time now{};
  std::vector<KindOfRun> kinds{};
  std::map<KindOfRun, Time> spent{};
  bool is_out_of_time = false;

 private:
  void work(Time time) { now += std::chrono::duration_cast<Time>(time / share); }
};

std::vector<TypicalStore> stores_with_kinds() {
  TypicalStore without_faults = store_in_folder();
  without_faults.options.faults.clear();
  return {store_in_folder(), without_faults, set_of_nodes(true), set_of_nodes(false),
          typical_store(R"("bursts": true, "contract": {"sorted": true})", {})};
}

// The costs are drawn, and have nothing to do with those on the cards.
TEST(Planner, GivesEachKindItsShareWhateverItsRunsCost) {
  for (const TypicalStore& store : stores_with_kinds()) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      FakeCampaign campaign(store);
      ASSERT_GT(campaign.deck.cards().size(), 3U);
      if (seed % 2 == 0) campaign.options.max_time.reset();
      campaign.cost_of = [seed](KindOfRun kind) {
        ShapeDraws draws(100 * seed + static_cast<std::uint64_t>(kind));
        return milliseconds(draws.one_of<4>({1, 4, 15, 60}));
      };
      campaign.run();
      campaign.expect_shares_within_a_factor_of_two();
    }
  }
}

TEST(Planner, CutsSoakRunsDownToTheirShare) {
  FakeCampaign campaign(store_in_folder());
  campaign.cost_of = [](KindOfRun kind) {
    return kind == KindOfRun::kLife ? Time(seconds(60)) : milliseconds(20);
  };
  campaign.run();
  campaign.expect_shares_within_a_factor_of_two();
}

TEST(Planner, MakesTheSameDefaultTestOnABusyMachine) {
  FakeCampaign idle(store_in_folder());
  FakeCampaign busy(store_in_folder());
  busy.share = 0.125;
  idle.run();
  busy.run();
  EXPECT_EQ(busy.kinds, idle.kinds);
  EXPECT_EQ(busy.now, 8 * idle.now);
  EXPECT_FALSE(busy.is_out_of_time);
}

TEST(Planner, StopsAtTheCapOfADefaultBudget) {
  FakeCampaign campaign(store_in_folder());
  campaign.share = 0.02;
  campaign.run();
  EXPECT_EQ(std::chrono::floor<seconds>(campaign.now), kDefaultMaxTime);
  EXPECT_TRUE(campaign.is_out_of_time);
}

TEST(Planner, ObeysATimeThatIsSet) {
  FakeCampaign campaign(store_in_folder());
  campaign.options.max_time.reset();
  campaign.share = 0.125;
  campaign.run();
  EXPECT_EQ(std::chrono::floor<seconds>(campaign.now), kDefaultTime);
}

TEST(Planner, LetsNoSlowKindAndNoTrialTakeTheWorkOfTheOthers) {
  FakeCampaign campaign(store_in_folder());
  campaign.trials = seconds(30);
  campaign.cost_of = [](KindOfRun kind) {
    return is_at_scale(kind) ? Time(seconds(8)) : milliseconds(20);
  };
  campaign.run();
  for (const KindDeck::Card& card : campaign.deck.cards()) {
    if (is_at_scale(card.kind)) {
      EXPECT_EQ(campaign.spent[card.kind], seconds(8)) << to_string(card.kind);
    } else {
      EXPECT_GT(campaign.spent[card.kind], 0.9 * campaign.wanted_share(card.kind) * kDefaultTime)
          << to_string(card.kind);
    }
  }
}

// With the costs on the cards, that is the mix of a default test.
TEST(Planner, DealsCountedRunsInTheSameShares) {
  for (const TypicalStore& store : stores_with_kinds()) {
    FakeCampaign campaign(store);
    campaign.options.time = campaign.options.max_time = std::nullopt;
    campaign.options.runs = 1000;
    campaign.cost_of = [&](KindOfRun kind) {
      const auto& cards = campaign.deck.cards();
      return milliseconds(std::ranges::find(cards, kind, &KindDeck::Card::kind)->cost);
    };
    campaign.run();
    EXPECT_EQ(campaign.kinds.size(), 1000U);
    campaign.expect_shares_within_a_factor_of_two();
  }
}

TEST(Planner, GivesAnyTwentySeedsOfAConcurrentStoreABurst) {
  const KindDeck deck = typical_store(R"("bursts": true)", {}).deck();
  for (std::uint64_t first = 1; first < 100'000; first += 97) {
    std::multiset<KindOfRun> kinds;
    for (std::uint64_t seed = first; seed < first + 20; ++seed) kinds.insert(deck.kind_of(seed));
    ASSERT_GE(kinds.count(KindOfRun::kBurst), 1U) << first;
  }
}

}  // namespace
}  // namespace causalcheck
