// Matrix clocks: what everybody has is forgotten, nothing else is, and nobody misses it later.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/protocols/broadcast/broadcast_settings.h"
#include "checker/explain.h"
#include "harness/faults/fault_powers.h"
#include "harness/run/run.h"
#include "harness/workload/plan/choices.h"
#include "tests/broadcast/calm_group.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

BroadcastSettings forgetting() {
  BroadcastSettings settings = calm(DeliveryOrder::kCausal);
  settings.clocks = ClockKind::kMatrix;
  return settings;
}

TEST(Forgetting, WhatEverybodyHasTakesNoMemory) {
  CalmGroup world(forgetting());
  const ProcessId a = world.join("A"), b = world.join("B"), c = world.join("C");
  world.send(a, "1");
  world.wait(10us);
  world.delivered(b);
  world.wait(10us);
  EXPECT_EQ(world.group.forgotten(a), 0U) << "C has not taken it in";
  EXPECT_EQ(world.group.in_memory(), 1U);
  world.delivered(c);
  EXPECT_EQ(world.group.forgotten(a), 0U) << "C has not said so yet";
  world.wait(10us);
  EXPECT_EQ(world.group.forgotten(a), 1U);
  EXPECT_EQ(world.group.in_memory(), 0U);
}

TEST(Forgetting, AnAnswerTellsOthersWhoHasTheQuestion) {
  CalmGroup world(forgetting());
  const ProcessId a = world.join("A"), b = world.join("B"), c = world.join("C");
  world.slow(b, a, 1h);  // B's report does not come in time
  world.slow(c, a, 20us);
  world.send(a, "question");
  world.wait(10us);
  world.delivered(b);
  world.send(b, "answer");
  world.wait(10us);
  EXPECT_THAT(world.delivered(c), ElementsAre("question", "answer"));
  world.wait(20us);
  EXPECT_EQ(world.group.forgotten(a), 1U) << "C has passed on what B has";
}

TEST(Forgetting, MemoryStaysSmallHoweverLongTheGroupGoesOn) {
  constexpr std::uint32_t kBroadcasts = 2000;
  for (const ClockKind clocks : {ClockKind::kVector, ClockKind::kMatrix}) {
    BroadcastSettings settings = forgetting();
    settings.clocks = clocks;
    CalmGroup world(settings);
    const std::vector<ProcessId> all = {world.join("A"), world.join("B"), world.join("C")};
    Choices choices(1);
    std::size_t most = 0;
    for (std::uint32_t i = 0; i < kBroadcasts; ++i) {
      world.send(all[choices.next(3)], "x");
      world.wait(5us);
      world.group.receive(all[choices.next(3)], world.runtime);
      most = std::max(most, world.group.in_memory());
    }
    if (clocks == ClockKind::kVector) {
      EXPECT_EQ(most, kBroadcasts);
    } else {
      EXPECT_LT(most, 60U);
    }
    world.wait(1ms);
    for (const ProcessId process : all) EXPECT_EQ(world.delivered(process).size(), kBroadcasts);
  }
}

TEST(Forgetting, WhoLeftHoldsUpNobody) {
  CalmGroup world(forgetting());
  const ProcessId a = world.join("A"), b = world.join("B"), c = world.join("C");
  world.group.leave(c);
  world.send(a, "1");
  world.wait(10us);
  world.delivered(b);
  world.wait(10us);
  EXPECT_EQ(world.group.forgotten(a), 1U);
  // And gets it from the others when it comes back.
  EXPECT_EQ(world.join("C"), c);
  world.wait(10us);
  EXPECT_THAT(world.delivered(c), ElementsAre("1"));
}

TEST(Forgetting, ALatecomerGetsWhatIsForgottenInItsOrder) {
  CalmGroup world(forgetting());
  const ProcessId a = world.join("A"), b = world.join("B");
  world.send(a, "question");
  world.wait(10us);
  world.delivered(b);
  world.send(b, "answer");
  world.wait(10us);
  world.delivered(a);
  world.wait(10us);
  ASSERT_EQ(world.group.in_memory(), 0U);
  const ProcessId late = world.join("C");
  world.slow(a, late, 1us);
  world.send(a, "overtakes the snapshot");
  world.wait(1us);
  EXPECT_THAT(world.delivered(late), IsEmpty());
  world.wait(10us);
  EXPECT_THAT(world.delivered(late), ElementsAre("question", "answer", "overtakes the snapshot"));
}

TEST(Forgetting, OneClientThatRestartsAgainAndAgainFindsAllItSent) {
  CalmGroup world(forgetting());
  world.send(world.join("A"), "1");
  EXPECT_EQ(world.group.forgotten(0), 1U) << "there is nobody who lacks it";
  world.send(world.join("A~2"), "2");  // before its snapshot is there
  const ProcessId third = world.join("A~3");
  world.wait(10us);
  EXPECT_THAT(world.delivered(third), ElementsAre("1", "2"));
}

TEST(Forgetting, BreaksNothingUnderAllFaults) {
  for (const std::string spec : {"broadcast?clocks=matrix", "broadcast?clocks=matrix&order=fifo"}) {
    const auto backend = make_backend(spec).value();
    Runner runner(*backend);
    PlanOptions options;
    options.backend = spec;
    for (std::uint64_t seed = 1; seed <= 600; ++seed) {
      options.clients = 2 + static_cast<std::uint32_t>(seed % 4);
      options.faults =
          seed % 3 == 0 ? std::vector<std::string>() : *choose_faults("heavy", *backend);
      const RunResult result = runner.run(draw_plan(options, seed));
      ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
      ASSERT_NE(result.report.verdict, Verdict::kBreaks)
          << spec << ", seed " << seed << "\n"
          << explain(result.report, runner.history());
      if (options.faults.empty()) {
        EXPECT_EQ(result.holds->stalled, 0U) << spec << ", seed " << seed;
      }
    }
  }
}

TEST(Forgetting, NeedsDeliveriesWithoutGaps) {
  for (const std::string setting : {"order=total", "order=immediate", "at_cap=deliver"}) {
    const auto backend = make_backend("broadcast?clocks=matrix&" + setting);
    ASSERT_TRUE(backend.has_error()) << setting;
    EXPECT_THAT(backend.error().text, testing::HasSubstr("clocks=matrix needs order=causal"));
  }
}

}  // namespace
}  // namespace causalcheck
