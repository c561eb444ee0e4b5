#include "harness/shrink/scripts/guesses.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "checker/judge/model_report.h"
#include "harness/shrink/scripts/fewer_long_faults.h"
#include "harness/shrink/scripts/symptom.h"
#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

TEST(LostWriteGuesses, PutDuringAnEarlierPartitionOfTheLeader) {
  using enum LongFault::Target;
  Plan plan;
  set_long_faults({{.kind = "partition",
                    .target = kLeader,
                    .length_ms = 900,
                    .recovery_ms = 98,
                    .in_sequence = true},
                   {.kind = "crash", .target = kAll, .length_ms = 250, .in_sequence = true},
                   {.kind = "power-loss", .target = kAll, .length_ms = 250, .in_sequence = true}},
                  plan);
  const ScriptEntry put{.verb = Verb::kInvoke,
                        .due_ms = 200,
                        .invocation = {ApiVerb::kPut, {}, Datum::of_list({"a", "v1"})},
                        .is_involved = true,
                        .due_fault = 1};
  ScriptEntry get = put;
  get.invocation = {ApiVerb::kGet, {}, Datum::of_list({"a"})};

  const std::vector<PlanAndScript> guesses = with_fewer_long_faults(plan, {put, put, put, get});
  ASSERT_GT(guesses.size(), 1U);
  const auto& [one, calls] = guesses[1];
  EXPECT_EQ(one.faults, std::vector<std::string>{"partition"});
  ASSERT_EQ(calls.size(), 2U);
  EXPECT_EQ(calls[0].due_ms, 2U);
  EXPECT_EQ(calls[1].due_fault, 1U);  // after the only one
  EXPECT_GT(calls[1].due_ms, 0U);
  EXPECT_TRUE(calls[1].reconnects);
}

TEST(StaleReadGuess, ReadsOnNewConnectionsAfterEachPutOfItsFault) {
  using enum LongFault::Target;
  Plan plan;
  set_long_faults({{.kind = "crash", .target = kAll, .length_ms = 250, .in_sequence = true},
                   {.kind = "partition", .target = kLeader, .length_ms = 800, .in_sequence = true}},
                  plan);
  CallScript script;
  for (int i = 0; i < 20; ++i) {
    script.push_back(
        {.verb = Verb::kInvoke,
         .invocation = {ApiVerb::kPut, {}, Datum::of_list({"b", fmt::format("v{}", i / 2)})}});
  }
  script.push_back({.verb = Verb::kInvoke,
                    .client = "D",
                    .due_ms = 300,
                    .invocation = {ApiVerb::kGet, {}, Datum::of_list({"a"})},
                    .is_involved = true,
                    .due_fault = 1});

  const std::vector<PlanAndScript> guesses = with_fewer_long_faults(plan, script);
  // The failure names no put, so the last one before it may be the lost write.
  ASSERT_EQ(guesses.at(0).script.size(), 2U);
  EXPECT_EQ(guesses[0].script[0].invocation.arguments, Datum::of_list({"b", "v9"}));
  const auto& [one, calls] = guesses.at(1);
  EXPECT_EQ(one.faults, std::vector<std::string>{"partition"});
  ASSERT_EQ(calls.size(), 13U);
  EXPECT_EQ(calls[0].due_ms, 0U);
  EXPECT_EQ(calls[5].due_ms, 400U);
  EXPECT_EQ(calls[5].invocation.arguments, Datum::of_list({"a", "v2"}));
  EXPECT_TRUE(calls[8].reconnects && calls[8].client == "D");
}

TEST(SingleLongFaults, OfEachKindComeBeforeMostOfARollingRestart) {
  std::vector<LongFault> faults(13, {.kind = "shutdown", .in_sequence = true});
  faults.front().kind = "pause";
  Plan plan;
  set_long_faults(faults, plan);
  const ScriptEntry get{.verb = Verb::kInvoke,
                        .invocation = {ApiVerb::kGet, {}, Datum::of_list({"a"})}};

  const std::vector<PlanAndScript> guesses = with_fewer_long_faults(plan, {get});
  EXPECT_EQ(guesses.at(1).plan.faults, std::vector<std::string>{"shutdown"});
  EXPECT_EQ(guesses.at(2).plan.faults, std::vector<std::string>{"pause"});
}

/// Six crashes, each with a put of "a" and one of "b". The get in the fourth misses the put of the
/// second.
PlanAndScript lost_in_the_middle() {
  PlanAndScript run;
  set_long_faults(std::vector<LongFault>(6, {.kind = "crash", .in_sequence = true}), run.plan);
  for (std::uint32_t fault = 0; fault < 6; ++fault) {
    for (const char* const key : {"a", "b"}) {
      const bool is_get = fault == 3 && *key == 'a';
      run.script.push_back(
          {.verb = Verb::kInvoke,
           .due_ms = 10,
           .invocation = is_get ? Invocation{ApiVerb::kGet, {}, Datum::of_list({key})}
                                : Invocation{ApiVerb::kPut, {}, Datum::of_list({key, "v"})},
           .is_involved = is_get || (fault == 1 && *key == 'a'),
           .due_fault = fault});
    }
  }
  run.script = with_all_spans(run.script);
  return run;
}

TEST(SliceOfAFailure, EndsWithItsWrongResult) {
  const auto [plan, script] = lost_in_the_middle();
  const PlanAndScript start = without_tail(plan, script).value_or(PlanAndScript{});
  EXPECT_EQ(long_faults_of(start.plan).size(), 4U);
  EXPECT_EQ(start.script, CallScript(script.begin(), script.begin() + 7));
  EXPECT_FALSE(without_tail(start.plan, start.script));
}

TEST(SliceOfAFailure, HasItsKeysAndTheFaultsBetweenItsCalls) {
  const auto [plan, script] = lost_in_the_middle();
  const PlanAndScript slice = only_slice(plan, script).value_or(PlanAndScript{});
  EXPECT_EQ(long_faults_of(slice.plan).size(), 3U);
  ASSERT_EQ(slice.script.size(), 3U);
  for (std::uint32_t i = 0; i < 3; ++i) {
    EXPECT_EQ(slice.script[i].invocation.arguments.at(0), "a");
    EXPECT_EQ(slice.script[i].due_fault, i);
  }
}

TEST(SliceOfAFailure, IsTriedWithItsWritesBeforeOneRestart) {
  const auto [plan, script] = lost_in_the_middle();
  const std::vector<PlanAndScript> slices = calm_slices(plan, script);
  ASSERT_EQ(slices.size(), 2U);
  for (const auto& [one, calls] : slices) {
    EXPECT_EQ(long_faults_of(one).size(), 1U);
    EXPECT_EQ(calls.front().due_ms, 0U);
    EXPECT_EQ(calls.back().invocation.verb, ApiVerb::kGet);
    EXPECT_EQ(calls.back().due_fault, 1U);  // after the only one
  }
  EXPECT_EQ(slices[0].script.size(), 2U);  // the two puts of "a" are alike
  EXPECT_EQ(slices[1].script.size(), 4U);
}

TEST(SliceOfAFailure, IsMarkedRightAfterBulkWritesThatWereLeftOut) {
  const auto put = [](const char* value) {
    return Invocation{ApiVerb::kPut, {}, Datum::of_list({"a", value})};
  };
  const Invocation get{ApiVerb::kGet, {}, Datum::of_list({"a"})};
  CallScript script{{.verb = Verb::kInvoke, .invocation = put("made"), .is_bulk = true},
                    {.verb = Verb::kInvoke, .invocation = put("left out"), .is_bulk = true},
                    {.verb = Verb::kInvoke, .invocation = get}};
  History history;
  for (const Invocation& call : {Invocation{ApiVerb::kOpen}, put("made"), get}) {
    const Position start = 2 * history.api_calls.size() + 1;
    history.api_calls.push_back({call, {ApiReply::Status::kOk}, 0, start, start + 1});
  }
  const Report report = judge_against_model(history);
  Symptom(kind_fingerprint(*first_broken(report)), report, history, true)
      .mark(history, report, script);
  EXPECT_TRUE(script[0].is_involved && script[2].is_involved);
  EXPECT_FALSE(script[1].is_involved);
}

TEST(RacingGuesses, IncludeTheRaceOnTheMisreadKeyAlone) {
  CallScript script;
  const auto add = [&](const std::string& client, Verb verb, const std::string& key, Position start,
                       Position end) {
    ScriptEntry entry{.verb = verb, .client = client, .steps = {{.key = key}}};
    if (verb == Verb::kPut) entry.steps[0].action = StepAction::kPut;
    entry.start = start;
    entry.end = end;
    entry.is_involved = client == "A";
    script.push_back(entry);
  };
  // The get of B spans both puts of k, and the calls on other keys that order them.
  add("B", Verb::kGet, "k", 1, 10);
  add("A", Verb::kPut, "k", 2, 3);
  add("A", Verb::kGet, "x", 4, 5);
  add("A", Verb::kPut, "y", 6, 7);
  add("A", Verb::kPut, "k", 8, 9);
  add("A", Verb::kGet, "k", 11, 12);

  const std::vector<CallScript> guesses = racing_guesses(script);
  ASSERT_FALSE(guesses.empty());
  std::string first;
  for (const ScriptEntry& e : guesses.front()) {
    first += fmt::format("{} {} {} {}-{}; ", e.client, row_of(e.verb).name, e.steps[0].key, e.start,
                         e.end);
  }
  EXPECT_EQ(first, "A put k 1-2; B get k 3-6; A put k 4-5; A get k 7-8; ");
}

}  // namespace
}  // namespace causalcheck
