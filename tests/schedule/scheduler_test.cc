#include "harness/run/schedule/scheduler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace causalcheck {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// Fibers that say who they are between yields; a run's log is its interleaving.
class Chatter {
 public:
  explicit Chatter(DeterministicScheduler& scheduler) : scheduler_(scheduler) {}

  // A fiber that writes `letter`, `times` times, with a yield after each.
  void add(std::uint32_t client, char letter, int times) {
    Runtime& runtime = scheduler_.runtime_of(client, Time::zero());
    scheduler_.spawn(client, std::string(1, letter), [this, &runtime, letter, times] {
      for (int i = 0; i < times; ++i) {
        log_ += letter;
        runtime.yield();
      }
    });
  }

  // A fiber that does a bit of everything.
  void add_mixed(std::uint32_t client, char letter, int times) {
    Runtime& runtime = scheduler_.runtime_of(client, Time::zero());
    scheduler_.spawn(client, std::string(1, letter), [this, &runtime, letter, times] {
      for (int i = 0; i < times; ++i) {
        log_ += letter;
        const std::uint32_t what = runtime.choose(4);
        if (what == 3) {
          runtime.sleep_until(runtime.now() + microseconds(5));
        } else {
          runtime.yield();
        }
      }
    });
  }

  std::string run() {
    scheduler_.run();
    return std::exchange(log_, {});
  }

 private:
  DeterministicScheduler& scheduler_;
  std::string log_{};
};

// Three clients, the first with two fibers.
std::string mixed_run(DeterministicScheduler& scheduler, Choices& choices,
                      const Strategy& strategy) {
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  chatter.add_mixed(0, 'a', 20);
  chatter.add_mixed(0, 'x', 20);
  chatter.add_mixed(1, 'b', 20);
  chatter.add_mixed(2, 'c', 20);
  return chatter.run();
}

Strategy priorities(std::vector<std::uint32_t> order, std::vector<std::uint32_t> change_points) {
  Strategy strategy;
  strategy.kind = StrategyKind::kPriorities;
  strategy.order = std::move(order);
  strategy.change_points = std::move(change_points);
  return strategy;
}

Strategy stall(std::uint32_t client, std::uint32_t at, std::uint32_t length) {
  Strategy strategy;
  strategy.kind = StrategyKind::kStall;
  strategy.stalled_client = client;
  strategy.stall_at = at;
  strategy.stall_length = length;
  return strategy;
}

class EachStrategy : public testing::TestWithParam<Strategy> {};

INSTANTIATE_TEST_SUITE_P(Scheduler, EachStrategy,
                         testing::Values(Strategy{}, priorities({1, 2, 0}, {15, 30}),
                                         stall(1, 4, 30)));

TEST_P(EachStrategy, GivesTheSameInterleavingForTheSameChoices) {
  DeterministicScheduler first;
  DeterministicScheduler second;
  Choices once(7);
  Choices again(7);
  Choices other(8);
  const std::string log = mixed_run(first, once, GetParam());
  EXPECT_EQ(log.size(), 80u);
  EXPECT_EQ(mixed_run(second, again, GetParam()), log);
  EXPECT_NE(mixed_run(first, other, GetParam()), log);
  Choices third(7);
  EXPECT_EQ(mixed_run(first, third, GetParam()), log) << "an earlier run left something behind";
}

TEST_P(EachStrategy, ReplaysWhatAnEarlierRunConsumed) {
  DeterministicScheduler scheduler;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Choices drawn(seed);
    const std::string log = mixed_run(scheduler, drawn, GetParam());
    Choices replayed(drawn.consumed());
    EXPECT_EQ(mixed_run(scheduler, replayed, GetParam()), log);
    EXPECT_EQ(replayed.consumed(), drawn.consumed());
  }
}

TEST(Scheduler, ReplaysTheChoicesOfPrioritiesWhateverTheStrategyIs) {
  DeterministicScheduler scheduler;
  Choices drawn(3);
  const std::string log = mixed_run(scheduler, drawn, priorities({1, 2, 0}, {15, 30}));
  Choices replayed(drawn.consumed());
  EXPECT_EQ(mixed_run(scheduler, replayed, Strategy{}), log);
}

// Known answers: a change of these strings changes what every saved seed means. They hold for each
// compiler, machine and sanitizer.
TEST(Scheduler, HasTheKnownInterleavings) {
  DeterministicScheduler scheduler;
  Choices uniform(1);
  EXPECT_EQ(mixed_run(scheduler, uniform, Strategy{}),
            "bcbcaxxbbcaxxbabbxbccacabaxaccbbbxbxcbbccxcbababcxbbxacxxcxaccaxxaacacxcxaaxxaaa");
  Choices by_priority(1);
  EXPECT_EQ(mixed_run(scheduler, by_priority, priorities({1, 2, 0}, {15, 30})),
            "bbbccaabbcaaabbccccccccaxaacccxxxaxaxxxbaabxxxaxxbbaaxxbbaaaxxaaxxxbbbbbbbcccccc");
  Choices stalled(1);
  EXPECT_EQ(mixed_run(scheduler, stalled, stall(1, 4, 30)),
            "bcbcaxxbbcaxxxacxxcccacaaxxxcaacxxxacacxcbbccxcbababcxbbxbcabxbbccxxaabbbbbaaaaa");
}

TEST(Scheduler, RunsEachFiberToItsEndInOrderWhenNoChoicesAreLeft) {
  DeterministicScheduler scheduler;
  for (const Strategy& strategy : {Strategy{}, priorities({2, 1, 0}, {3})}) {
    Choices none(std::vector<std::uint32_t>{});
    scheduler.begin(none, strategy);
    Chatter chatter(scheduler);
    chatter.add(0, 'a', 3);
    chatter.add(1, 'b', 3);
    chatter.add(2, 'c', 3);
    EXPECT_EQ(chatter.run(), "aaabbbccc");
  }
}

TEST(Scheduler, CountsCandidatesFromTheFiberThatRunsAndThenById) {
  DeterministicScheduler scheduler;
  // First of all: fiber 1. From there 1 is a, then 2 is c; from c, 1 is a, and 2 is b.
  Choices choices(std::vector<std::uint32_t>{1, 1, 2, 2, 0});
  const Strategy strategy;
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  chatter.add(0, 'a', 2);
  chatter.add(1, 'b', 3);
  chatter.add(2, 'c', 2);
  EXPECT_EQ(chatter.run(), "bacbbac");
}

TEST(Scheduler, ConsumesNothingWhereThereIsNoChoice) {
  DeterministicScheduler scheduler;
  Choices choices(1);
  const Strategy strategy;
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  chatter.add(0, 'a', 10);
  chatter.run();
  EXPECT_TRUE(choices.consumed().empty());
  EXPECT_EQ(scheduler.steps(), 10u);
}

TEST(Scheduler, GivesEachClientTheSameShareWhateverItsFibers) {
  DeterministicScheduler scheduler;
  Choices choices(5);
  const Strategy strategy;
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  for (const char letter : {'a', 'b', 'c', 'd'}) chatter.add(0, letter, 4000);
  chatter.add(1, 'z', 4000);
  const std::string log = chatter.run().substr(0, 4000);
  const auto of_second_client = std::count(log.begin(), log.end(), 'z');
  EXPECT_GT(of_second_client, 1850);  // of 2000 expected; the deviation is 32
  EXPECT_LT(of_second_client, 2150);
}

TEST(Scheduler, ServesMoreFibersThanTheStatusShows) {
  DeterministicScheduler scheduler;
  Choices choices(5);
  const Strategy strategy;
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  for (std::uint32_t i = 0; i < 300; ++i) chatter.add(i / 2, 'a', 3);
  EXPECT_EQ(chatter.run(), std::string(900, 'a'));
}

TEST(SchedulerPriorities, TheHighestClientThatCanGoOnDoes) {
  DeterministicScheduler scheduler;
  Choices choices(1);
  const Strategy strategy = priorities({3, 1}, {});
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  for (std::uint32_t i = 0; i < 4; ++i) chatter.add(i, "abcd"[i], 4);
  EXPECT_EQ(chatter.run(), "ddddbbbbaaaacccc");  // those not listed come last, in order
}

TEST(SchedulerPriorities, TheClientThatStepsAtAChangePointDropsBelowAllOthers) {
  DeterministicScheduler scheduler;
  Choices choices(1);
  const Strategy strategy = priorities({2, 0, 1}, {5, 2});
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  chatter.add(0, 'a', 4);
  chatter.add(1, 'b', 4);
  chatter.add(2, 'c', 4);
  // The second step is c's, the fifth a's.
  EXPECT_EQ(chatter.run(), "ccaaabbbbcca");
}

TEST(SchedulerPriorities, ASleeperGivesWay) {
  DeterministicScheduler scheduler;
  Choices choices(1);
  const Strategy strategy = priorities({0, 1}, {});
  scheduler.begin(choices, strategy);
  Runtime& runtime = scheduler.runtime_of(0, Time::zero());
  bool done = false;
  scheduler.spawn(0, "poller", [&] {
    while (!done) runtime.sleep_until(runtime.now() + microseconds(10));
  });
  scheduler.spawn(1, "worker", [&] {
    for (int i = 0; i < 100; ++i) runtime.yield();
    done = true;
  });
  scheduler.run();
  EXPECT_TRUE(done);
}

TEST(SchedulerStall, TheStalledClientWaitsUntilTheOthersHaveMadeTheirSteps) {
  DeterministicScheduler scheduler;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Choices choices(seed);
    const Strategy strategy = stall(0, 3, 10);
    scheduler.begin(choices, strategy);
    Chatter chatter(scheduler);
    chatter.add(0, 'a', 8);
    chatter.add(1, 'b', 20);
    chatter.add(2, 'c', 20);
    const std::string log = chatter.run();
    // Its third a is followed by no fourth before ten of the others'.
    std::size_t at = 0;
    for (int i = 0; i < 3; ++i) at = log.find('a', at) + 1;
    EXPECT_EQ(log.substr(at, 10).find('a'), std::string::npos) << log;
    EXPECT_EQ(std::count(log.begin(), log.end(), 'a'), 8);
  }
}

TEST(SchedulerStall, BothFibersOfTheClientStall) {
  DeterministicScheduler scheduler;
  Choices choices(4);
  const Strategy strategy = stall(0, 0, 15);
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  chatter.add(0, 'a', 5);
  chatter.add(0, 'x', 5);
  chatter.add(1, 'b', 30);
  const std::string log = chatter.run();
  EXPECT_EQ(log.find_first_of("ax"), 15u) << log;
}

TEST(SchedulerStall, EndsWhenNobodyElseCanGoOn) {
  DeterministicScheduler scheduler;
  Choices choices(4);
  const Strategy strategy = stall(0, 1, 1'000'000);
  scheduler.begin(choices, strategy);
  Chatter chatter(scheduler);
  chatter.add(0, 'a', 5);
  chatter.add(1, 'b', 5);
  const std::string log = chatter.run();
  EXPECT_EQ(log.substr(log.size() - 4), "aaaa");
  EXPECT_EQ(log.size(), 10u);
}

TEST(SchedulerStall, OutlastsSleepsOfTheOthersButNotLongOnes) {
  DeterministicScheduler scheduler;
  for (const auto& [sleep, expected] :
       {std::pair{milliseconds(40), "ssa"}, std::pair{milliseconds(101), "as"}}) {
    Choices choices(4);
    const Strategy strategy = stall(0, 0, 1'000'000);
    scheduler.begin(choices, strategy);
    Runtime& runtime = scheduler.runtime_of(0, Time::zero());
    std::string log;
    scheduler.spawn(0, "stalled", [&] { log += 'a'; });
    scheduler.spawn(1, "sleeper", [&, pause = sleep] {
      for (int i = 0; i < 3; ++i) {
        runtime.sleep_until(runtime.now() + pause);
        log += 's';
      }
    });
    scheduler.run();
    EXPECT_EQ(log.substr(0, std::string_view(expected).size()), expected);
  }
}

TEST(SchedulerSwitches, CountThoseInsideAnOperationToAnotherClient) {
  DeterministicScheduler scheduler;
  // Fiber 0 first; then one switch to client 1 and back, one to its own second fiber, and back.
  Choices choices(std::vector<std::uint32_t>{0, 2, 1, 1, 1, 2, 1});
  const Strategy strategy;
  scheduler.begin(choices, strategy);
  Runtime& runtime = scheduler.runtime_of(0, Time::zero());
  std::vector<std::uint64_t> counts;
  std::string log;
  scheduler.spawn(0, "a", [&] {
    {
      const OperationScope outer(scheduler);
      { const OperationScope inner(scheduler); }
      runtime.yield();  // to b: counts
      log += 'a';
      counts.push_back(scheduler.switches_inside());
      runtime.yield();  // to x, of the same client: does not
      log += 'a';
      counts.push_back(scheduler.switches_inside());
    }
    runtime.yield();  // to b, outside: does not
    log += 'a';
    counts.push_back(scheduler.switches_inside());
  });
  scheduler.spawn(0, "x", [&] {
    log += 'x';
    runtime.yield();
  });
  scheduler.spawn(1, "b", [&] {
    log += 'b';
    runtime.yield();
    log += 'b';
    runtime.yield();
  });
  scheduler.run();
  EXPECT_EQ(log, "baxaba");
  EXPECT_THAT(counts, ElementsAre(1u, 1u, 1u));
}

TEST(Scheduler, SpawnsFromAFiber) {
  DeterministicScheduler scheduler;
  Choices choices(2);
  const Strategy strategy;
  scheduler.begin(choices, strategy);
  Runtime& runtime = scheduler.runtime_of(0, Time::zero());
  std::vector<FiberId> ran;
  scheduler.spawn(0, "parent", [&] {
    for (std::uint32_t i = 0; i < 100; ++i) {
      scheduler.spawn(i % 5, "child", [&] {
        runtime.yield();
        ran.push_back(scheduler.current());
      });
      runtime.yield();
    }
  });
  scheduler.run();
  EXPECT_EQ(ran.size(), 100u);
}

TEST(Scheduler, StatusShowsALateFiberToo) {
  DeterministicScheduler scheduler;
  Choices none(std::vector<std::uint32_t>{});
  const Strategy strategy;
  scheduler.begin(none, strategy);
  std::string status;
  for (int i = 0; i < 300; ++i) {
    scheduler.spawn(0, "early", [] {});
    scheduler.run();
  }
  scheduler.spawn(0, "late", [&] { status = scheduler.status(); });
  scheduler.run();
  EXPECT_THAT(status, HasSubstr("\"late\" of client 0: runs"));
}

TEST(Scheduler, StatusTellsWhoRunsAndWhoWaits) {
  DeterministicScheduler scheduler;
  Choices none(std::vector<std::uint32_t>{});
  const Strategy strategy;
  scheduler.begin(none, strategy);
  std::string status;
  const FiberId first = scheduler.spawn(0, "A writer", [&] { scheduler.park("an answer"); });
  scheduler.spawn(1, "B, whose name is longer than the board", [&] {
    status = scheduler.status();
    scheduler.wake(first);
  });
  scheduler.run();
  EXPECT_THAT(status, HasSubstr("1 scheduling steps, virtual time 0.000001 s"));
  EXPECT_THAT(status, HasSubstr("fiber 0 \"A writer\" of client 0: waits for an answer"));
  EXPECT_THAT(status, HasSubstr("fiber 1 \"B, whose name is longer \" of client 1: runs"));
  EXPECT_THAT(scheduler.status(), Not(HasSubstr("fiber")));
}

}  // namespace
}  // namespace causalcheck
