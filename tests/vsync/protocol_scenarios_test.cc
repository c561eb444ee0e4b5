// The scenarios of docs/reference/protocols.md beside those of broadcast.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "adapters/protocols/scenarios/play.h"
#include "checker/checker.h"
#include "checker/explain.h"
#include "harness/workload/plan/choices.h"

namespace causalcheck {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

Scenario scenario_named(const std::string& name) {
  return read_scenario(CAUSALCHECK_SOURCE_DIR "/fixtures/scenarios/" + name + ".json").value();
}

std::string played(const std::string& name, std::optional<DeliveryOrder> order = {}) {
  const ScenarioRun run = play_scenario(scenario_named(name), order).value();
  const History history = parse_history(to_jsonl(run.file)).value().history;
  return run.timeline + explain(check(history), history);
}

auto holds_with(const char* text) { return AllOf(HasSubstr(text), HasSubstr("\nholds\n")); }

TEST(VsyncScenario, TheFlushBringsWhatTheDeadSenderDidNot) {
  EXPECT_THAT(played("vsync/half-sent"), holds_with("C delivers order"));
  EXPECT_THAT(played("vsync/no-flush"), HasSubstr("virtual-synchrony breaks"));
}

TEST(VsyncScenario, AFlushThatIsInterruptedStartsOver) {
  EXPECT_THAT(played("vsync/crash-in-flush"),
              AllOf(holds_with("C installs view 3 {B, C}"), Not(HasSubstr("installs view 2"))));
  EXPECT_THAT(played("vsync/join-in-flush"),
              AllOf(holds_with("D delivers welcome"), Not(HasSubstr("D delivers before"))));
  EXPECT_THAT(played("vsync/partition-in-flush"),
              AllOf(holds_with("C delivers together"), Not(HasSubstr("C delivers left"))));
  EXPECT_THAT(played("vsync/stalled"), HasSubstr("unknown: the group stalled"));
}

TEST(VsyncScenario, AnyMixOfCrashesJoinsAndCutsEndsInViews) {
  constexpr ScenarioAction kRare[] = {ScenarioAction::kCut, ScenarioAction::kCut,
                                      ScenarioAction::kHeal, ScenarioAction::kHeal,
                                      ScenarioAction::kCrash};
  Choices chance(1);
  for (int round = 0; round < 300; ++round) {
    Scenario scenario;
    scenario.protocol = ScenarioProtocol::kVsync;
    scenario.processes = {"A", "B", "C"};
    scenario.links = {{"A", "C", std::chrono::milliseconds(chance.next(60))}};
    Time at{};
    for (int i = 0; i < 20; ++i) {
      at += std::chrono::milliseconds(chance.next(30));
      const auto count = static_cast<ClientId>(scenario.processes.size());
      ScenarioStep step{client_label(chance.next(count)), std::to_string(i), at};
      const std::uint32_t drawn = chance.next(12);
      if (drawn < std::size(kRare)) step.action = kRare[drawn];
      if (drawn == std::size(kRare)) {
        step.action = ScenarioAction::kJoin;
        step.process = scenario.processes.emplace_back(client_label(count));
      }
      scenario.steps.push_back(step);
    }
    const ScenarioRun run = play_scenario(scenario).value();
    const Report report = check(run.file.history);
    ASSERT_TRUE(report.verdict != Verdict::kBreaks && !report.cut_off)
        << run.timeline << explain(report, run.file.history);
  }
}

TEST(StoreScenario, AnEffectWaitsUnlessTheOrderIsImmediate) {
  for (const char* name : {"cops/comment-before-photo", "bolt-on/replaced-photo"}) {
    EXPECT_THAT(played(name), holds_with("Carol reads comment: nothing"));
    EXPECT_THAT(played(name, DeliveryOrder::kImmediate), HasSubstr("causal breaks"));
    EXPECT_FALSE(play_scenario(scenario_named(name), DeliveryOrder::kTotal).has_value());
  }
  EXPECT_THAT(played("cops/both-sides-write"), holds_with("Alice reads dinner: pizza"));
}

TEST(ProtocolScenario, RefusesWhatItsProtocolCannotDo) {
  const auto refusal = [](const std::string& protocol, const std::string& step) {
    return parse_scenario(R"({"processes":["A"],"protocol":")" + protocol +
                          R"(","steps":[{"process":"A","at_ms":0,)" + step + "}]}")
        .error()
        .text;
  };
  EXPECT_THAT(refusal("raft", R"("does":"cut")"), HasSubstr("one of broadcast, vsync"));
  EXPECT_THAT(refusal("cops", R"("does":"join")"), HasSubstr("must be one of cut, heal"));
  EXPECT_THAT(refusal("cops", R"("write":"k")"),
              HasSubstr(R"("steps[0].value" must be a string, and is missing)"));
  EXPECT_THAT(refusal("vsync", R"("broadcast":"m"},{"process":"A","at_ms":1,"does":"join")"),
              HasSubstr("A joins before its other steps"));
}

}  // namespace
}  // namespace causalcheck
