// Faults on real connections: each kind strikes them, what took effect is recorded on the operation
// that it struck, a right backend is not accused, and one that takes a lost answer for success is.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "checker/explain.h"
#include "harness/faults/fault_powers.h"
#include "harness/faults/wire/client_links.h"
#include "harness/faults/wire/wire_fault.h"
#include "harness/run/run.h"
#include "harness/workload/plan/plan_file.h"
#include "tests/tcp_log.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kWireSeeds = 6;

struct SeenOnWire {
  FaultCount count{};
  std::uint64_t info = 0;
  std::uint64_t fail = 0;
  std::uint64_t on_one_call = 0;  // windows
  std::uint64_t and_it_was_ok = 0;
  std::uint64_t broken_runs = 0;
};

SeenOnWire see_on_wire(TcpLog& log, const std::vector<std::string>& kinds,
                       std::uint64_t seeds = kWireSeeds) {
  PlanOptions options;
  options.faults = kinds;
  Runner runner(log);
  SeenOnWire seen;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunResult result = runner.run(draw_plan(options, seed));
    EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
    if (result.failure) break;
    if (result.report.verdict == Verdict::kBreaks) {
      ++seen.broken_runs;
      if (log.believes) break;  // found
      ADD_FAILURE() << explain(result.report, runner.history());
    }
    const History& history = runner.history();
    for (const FaultCount& count : result.faults) {
      seen.count.fired += count.fired;
      seen.count.hit += count.hit;
    }
    for (const Operation& operation : history.operations) {
      if (operation.outcome == Outcome::kInfo) ++seen.info;
      if (operation.outcome == Outcome::kFail) ++seen.fail;
    }
    for (const FaultWindow& window : history.faults) {
      if (window.call == 0) continue;
      ++seen.on_one_call;
      const auto struck = std::find_if(history.operations.begin(), history.operations.end(),
                                       [&](const Operation& o) { return o.start == window.call; });
      if (struck == history.operations.end()) {
        ADD_FAILURE() << "a fault acted on no operation";
      } else if (struck->outcome == Outcome::kOk) {
        ++seen.and_it_was_ok;
      }
    }
  }
  return seen;
}

TEST(WireFaults, AreThereOnlyWhereTheyWereAskedFor) {
  TcpLog log;
  static_cast<void>(see_on_wire(log, {}, 2));
  static_cast<void>(see_on_wire(log, {"offline"}, 2));
  EXPECT_EQ(log.routed, 0U);
  EXPECT_GT(log.straight, 0U);
  static_cast<void>(see_on_wire(log, {"delay"}, 1));
  EXPECT_GT(log.routed, 0U);
}

TEST(WireFaults, OfOneRequestAreRecordedWhereTheyTookEffect) {
  for (const FaultKind kind :
       {FaultKind::kDropRequest, FaultKind::kDropAnswer, FaultKind::kReset, FaultKind::kTruncate}) {
    TcpLog log;
    const SeenOnWire seen = see_on_wire(log, {std::string(to_string(kind))});
    EXPECT_GT(seen.on_one_call, kWireSeeds / 2) << to_string(kind);
    EXPECT_EQ(seen.and_it_was_ok, 0U) << to_string(kind) << ": it was asked for only";
    EXPECT_GT(seen.info, 0U) << to_string(kind);
    EXPECT_GT(seen.count.hit, 0U) << to_string(kind);
  }
}

TEST(WireFaults, ThatMeetNoByteLeaveTheConnectionsAlone) {
  const Attempt<LoadedPlan> loaded = parse_plan(R"({
    "format": "causalcheck-plan", "version": 2, "backend": "tcp", "script": [
      {"call": "put", "key": "k1"},
      {"call": "get", "key": "k2", "faults": [{"inject": "drop-answer"}]},
      {"call": "put", "key": "k1"}]})");
  ASSERT_TRUE(loaded.has_value()) << loaded.error().text;
  TcpLog log;
  log.polls_locally = true;
  Runner runner(log);
  ASSERT_FALSE(runner.run(loaded->plan).failure.has_value());
  const History& history = runner.history();
  EXPECT_GT(log.routed, 0U);
  EXPECT_TRUE(history.faults.empty());
  EXPECT_EQ(std::ranges::count(history.operations, Outcome::kOk, &Operation::outcome), 3);
}

TEST(WireFaults, AreToldOfEachConnection) {
  TcpLog log;
  PlanOptions options;
  Runner runner(log);
  static_cast<void>(runner.run(draw_plan(options, 1)));
  EXPECT_EQ(runner.network_log(), "") << "it went straight";
  options.faults = {"reset"};
  std::string told;
  for (std::uint64_t seed = 1; seed <= kWireSeeds; ++seed) {
    static_cast<void>(runner.run(draw_plan(options, seed)));
    told += runner.network_log();
  }
  EXPECT_NE(told.find(" of answers; "), std::string::npos) << told;
  EXPECT_NE(told.find("A to 127.0.0.1:"), std::string::npos) << told;
  EXPECT_NE(told.find(" cut) back\n"), std::string::npos) << told;
}

TEST(WireFaults, DelaysHoldUpAndLoseNothingButByTheLimit) {
  TcpLog log;
  const SeenOnWire seen = see_on_wire(log, {"delay"});
  EXPECT_GT(seen.on_one_call, kWireSeeds / 2);
  EXPECT_GT(seen.and_it_was_ok, 0U);
}

TEST(WireFaults, CutAClientOffForAWhile) {
  for (const char* const kind : {"partition", "refuse", "flip"}) {
    TcpLog log;
    const SeenOnWire seen = see_on_wire(log, {kind}, kWireSeeds);
    EXPECT_GT(seen.count.hit, kWireSeeds / 2) << kind;
    EXPECT_GT(seen.info + seen.fail, 0U) << kind;
  }
}

TEST(WireFaults, AllTogetherAccuseNobodyWhoIsRight) {
  TcpLog log;
  Backend& backend = log;
  const FaultPowers powers = powers_of(backend);
  EXPECT_EQ(powers.proxied, &log);
  const SeenOnWire seen = see_on_wire(log, names_of(can_undergo(powers)), 3 * kWireSeeds);
  EXPECT_EQ(seen.broken_runs, 0U);
  EXPECT_GT(seen.count.hit, 3 * kWireSeeds);
}

TEST(WireFaults, CatchABackendThatTakesALostAnswerForSuccess) {
  for (const char* const kind : {"drop-request", "partition"}) {
    TcpLog log;
    log.believes = true;
    EXPECT_GT(see_on_wire(log, {kind}, 10 * kWireSeeds).broken_runs, 0U) << kind;
  }
}

TEST(WireFaults, WhatWasAskedForAndDidNotHappenIsNotCounted) {
  const LinkEffects before;
  for (const FaultKind kind : {FaultKind::kDelay, FaultKind::kDropRequest, FaultKind::kDropAnswer,
                               FaultKind::kReset, FaultKind::kTruncate, FaultKind::kPartition}) {
    LinkEffects after;
    after.requests.bytes = after.answers.bytes = 100;
    EXPECT_FALSE(took_effect(kind, before, after)) << to_string(kind);
    after.answers.delayed = after.answers.held = after.answers.swallowed = after.answers.cut = 1;
    EXPECT_TRUE(took_effect(kind, before, after)) << to_string(kind);
  }
}

TEST(ClientLinks, DoToLaterLinksWhatWasDoneToTheClient) {
  EchoServer server;
  EchoServer other;
  ClientLinks links;
  const auto ask = [&](const Endpoint& at) {
    TcpPeer peer = TcpPeer::to(at);
    if (peer.error() != 0 || !peer.send("x")) return std::string("refused");
    return peer.receive(1);
  };
  // Whether nothing comes, as far as one can wait for that.
  const auto is_silent = [&](const Endpoint& at) {
    TcpPeer peer = TcpPeer::to(at);
    return peer.error() == 0 && peer.send("x") &&
           peer.receive(1, std::chrono::milliseconds(50)).empty() && peer.error() == ETIMEDOUT;
  };
  const Endpoint first = *links.route("A", server.endpoint());
  EXPECT_EQ(*links.route("A", server.endpoint()), first);
  const Endpoint of_b = *links.route("B", server.endpoint());
  EXPECT_NE(of_b, first);
  links.turn("A", LinkState::kDown);
  const Endpoint second = *links.route("A", other.endpoint());
  EXPECT_EQ(ask(first), "refused");
  EXPECT_EQ(ask(second), "refused");
  EXPECT_EQ(ask(of_b), "x") << "who was not asked for is left alone";
  links.turn("A", LinkState::kUp);
  EXPECT_EQ(ask(second), "x");

  StreamFault deaf;
  deaf.swallowed = true;
  EXPECT_TRUE(links.strike("A", Direction::kRequests, deaf));
  EXPECT_FALSE(links.strike("A", Direction::kAnswers, deaf)) << "one at a time";
  EXPECT_TRUE(is_silent(first));
  // The proxy does it in its own time.
  for (int i = 0; i < 2000 && links.effects("A").requests.swallowed == 0; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_EQ(links.effects("A").requests.swallowed, 1U);
  links.hold("A", false, true);
  links.lift("A");
  EXPECT_TRUE(is_silent(first)) << "still cut off";
  links.heal();
  EXPECT_EQ(ask(first), "x");
  EXPECT_FALSE(links.take_problem().has_value());
}

}  // namespace
}  // namespace causalcheck
