// Messages between the nodes of a simulated store: none is lost for good, and what is cut off or
// slowed down goes on afterwards.
#include "adapters/protocols/network/courier.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>

#include "harness/workload/plan/choices.h"
#include "tests/sites/scripted_runtime.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

constexpr LinkSettings kCalm{.delay_low = 10us, .delay_high = 10us};

// What has arrived at `node` by now.
std::set<std::uint64_t> taken(Courier& courier, NodeId node, Runtime& runtime) {
  courier.advance(runtime);
  std::set<std::uint64_t> contents;
  while (const std::optional<Packet> packet = courier.take(node, runtime.now())) {
    contents.insert(packet->content);
  }
  return contents;
}

TEST(CourierTest, BringsWhatTheLinksLose) {
  const LinkSettings links{.delay_low = 5us,
                           .delay_high = 150us,
                           .loss_permille = 300,
                           .duplicate_permille = 300,
                           .partition_permille = 300};
  constexpr std::uint64_t kMessages = 200;
  Choices choices(7);
  ScriptedRuntime runtime;
  for (int i = 0; i < 4000; ++i) runtime.choices.push_back(choices.next(1000));
  Courier courier(links, 2);
  for (std::uint64_t i = 0; i < kMessages; ++i) courier.send(0, 1, i, runtime);
  const Time end = Courier::longest_way(links);
  std::set<std::uint64_t> arrived;
  while (runtime.now() < end) {
    runtime.sleep_until(runtime.now() + 20us);
    arrived.merge(taken(courier, 1, runtime));
  }
  EXPECT_EQ(arrived.size(), kMessages);
  EXPECT_GT(courier.sent(), kMessages);
  EXPECT_EQ(courier.next_work(), Time::max());
}

TEST(CourierTest, KeepsWhatIsForANodeThatIsCutOff) {
  ScriptedRuntime runtime;
  Courier courier(kCalm, 3);
  courier.cut(1);
  courier.send(0, 1, 7, runtime);
  courier.send(1, 2, 8, runtime);
  courier.send(0, 2, 9, runtime);
  runtime.sleep_until(1s);
  EXPECT_EQ(taken(courier, 1, runtime), std::set<std::uint64_t>{});
  EXPECT_EQ(taken(courier, 2, runtime), std::set<std::uint64_t>{9});
  courier.heal(1);
  courier.advance(runtime);
  runtime.sleep_until(1s + 10us);
  EXPECT_EQ(taken(courier, 1, runtime), std::set<std::uint64_t>{7});
  EXPECT_EQ(taken(courier, 2, runtime), std::set<std::uint64_t>{8});
}

TEST(CourierTest, SendsLaterFromASlowNodeUntilItCatchesUp) {
  ScriptedRuntime runtime;
  Courier courier(kCalm, 2);
  courier.slow(0, 1ms);
  courier.send(0, 1, 1, runtime);
  runtime.sleep_until(900us);
  courier.send(0, 1, 2, runtime);
  runtime.sleep_until(1010us);
  EXPECT_EQ(taken(courier, 1, runtime), std::set<std::uint64_t>{1});
  courier.catch_up(0);
  courier.advance(runtime);
  runtime.sleep_until(1020us);
  EXPECT_EQ(taken(courier, 1, runtime), std::set<std::uint64_t>{2});
}

}  // namespace
}  // namespace causalcheck
