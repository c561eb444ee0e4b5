// The optional powers of sessions in whole runs: conditional writes, and reads of several topics.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>

#include "checker/checker.h"
#include "checker/explain.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/run.h"
#include "harness/shrink/shrink.h"
#include "harness/workload/plan/plan_file.h"
#include "tests/toy_backend.h"
#include "tests/toy_registers.h"
#include "tests/untimed_shrink.h"

namespace causalcheck {
namespace {

Plan plan_of(std::uint64_t seed, std::uint32_t topics = 2) {
  PlanOptions options;
  options.backend = "toy";
  options.topics = topics;
  return draw_plan(options, seed);
}

std::size_t count(const History& history, auto predicate) {
  return static_cast<std::size_t>(
      std::count_if(history.operations.begin(), history.operations.end(), predicate));
}

bool is_conditional(const Operation& operation) { return operation.is_conditional(); }

TEST(Powers, AreUsedAndAccuseNobodyWhoIsRight) {
  ToyRegisters backend;
  Runner runner(backend);
  std::size_t replaced = 0;
  std::size_t created = 0;
  std::size_t failed = 0;
  std::uint64_t judged = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const RunResult result = runner.run(plan_of(seed, 1 + static_cast<std::uint32_t>(seed % 3)));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    EXPECT_NE(result.report.verdict, Verdict::kBreaks)
        << "seed " << seed << explain_violations(result.report, runner.history());
    judged += result.report[Guarantee::kNoLostUpdates].judged;
    for (const Operation& operation : runner.history().operations) {
      if (!operation.is_conditional()) continue;
      ++(operation.expected == kNothing ? created : replaced);
      if (operation.outcome == Outcome::kFail) ++failed;
    }
  }
  EXPECT_EQ(created + replaced, backend.conditional_writes);
  EXPECT_LE(failed, backend.refused) << "some clients never hear of it";
  EXPECT_GT(created, 100U);
  EXPECT_GT(replaced, 1000U);
  EXPECT_GT(failed, 100U);
  EXPECT_GT(judged, 1000U);
  EXPECT_GT(backend.reads_of_many, 300U);
}

TEST(Powers, AReadOfSeveralTopicsIsAsManyReadsWithOneCall) {
  ToyRegisters backend;
  Runner runner(backend);
  Plan plan = plan_of(3, 3);
  plan.workload.read_many_permille = 1000;
  ASSERT_FALSE(runner.run(plan).failure.has_value());
  std::map<std::pair<ClientId, Position>, std::vector<TopicId>> calls;
  for (const Operation& operation : runner.history().operations) {
    if (operation.is_drain() || operation.is_write()) continue;
    calls[{operation.client, operation.start}].push_back(operation.topic);
  }
  std::uint64_t of_many = 0;
  for (auto& [call, topics] : calls) {
    if (topics.size() > 1) ++of_many;
    std::sort(topics.begin(), topics.end());
    EXPECT_EQ(std::adjacent_find(topics.begin(), topics.end()), topics.end());
  }
  EXPECT_GT(of_many, 0U);
  EXPECT_EQ(of_many, backend.reads_of_many);
}

TEST(Powers, BackendsWithoutThemRunAsBefore) {
  ToyBackend backend;
  Runner runner(backend);
  const Plan plan = plan_of(5);
  Plan wild = plan;
  wild.workload.conditional_permille = power_use(plan).conditional_permille;
  ASSERT_FALSE(runner.run(plan).failure.has_value());
  const Plan saved = runner.explicit_plan(plan);
  EXPECT_EQ(saved.workload, plan.workload) << "nothing is told of what nobody could do";
  EXPECT_EQ(plan_to_json(saved).find("conditional"), std::string::npos);
  const History before = runner.history();
  ASSERT_FALSE(runner.run(wild).failure.has_value());
  EXPECT_EQ(runner.history(), before);
}

TEST(Powers, ASavedPlanRunsAgainByteForByte) {
  ToyRegisters backend;
  Runner runner(backend);
  for (std::uint64_t seed = 1; seed < 30; ++seed) {
    const Plan plan = plan_of(seed);
    ASSERT_FALSE(runner.run(plan).failure.has_value());
    const std::string bytes = to_jsonl(runner.history_file(plan));
    const auto loaded = parse_plan(plan_to_json(runner.explicit_plan(plan)));
    ASSERT_TRUE(loaded.has_value()) << loaded.error().text;
    EXPECT_TRUE(loaded->as_saved());
    ASSERT_FALSE(runner.run(loaded->plan).failure.has_value());
    EXPECT_EQ(to_jsonl(runner.history_file(loaded->plan)), bytes) << "seed " << seed;
    const auto read = parse_history(bytes);
    ASSERT_TRUE(read.has_value()) << read.error().text;
    EXPECT_EQ(to_jsonl(*read), bytes);
  }
}

TEST(Powers, APlanWhoseChoicesWereMadeWithoutThemDoesNotUseThem) {
  ToyRegisters backend;
  Runner runner(backend);
  Plan plan = plan_of(7);
  plan.workload.conditional_permille = 0;
  plan.workload.read_many_permille = 0;
  ASSERT_FALSE(runner.run(plan).failure.has_value());
  const std::vector<Operation> without = runner.history().operations;
  Plan old = runner.explicit_plan(plan);
  old.workload.conditional_permille.reset();
  old.workload.read_many_permille.reset();
  ASSERT_FALSE(runner.run(old).failure.has_value());
  EXPECT_EQ(runner.history().operations, without);
  EXPECT_EQ(backend.conditional_writes + backend.reads_of_many, 0U);
}

/// The first seed whose run breaks no-lost-updates.
std::optional<Plan> find_lost_update(Runner& runner) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = plan_of(seed);
    const RunResult result = runner.run(plan);
    if (result.report[Guarantee::kNoLostUpdates].answer == Answer::kBreaks) return plan;
  }
  return std::nullopt;
}

TEST(Powers, AStoreThatComparesAndThenWritesLosesUpdates) {
  ToyRegisters backend;
  backend.writes_later = true;
  Runner runner(backend);
  const std::optional<Plan> failing = find_lost_update(runner);
  ASSERT_TRUE(failing.has_value());
  const Report report = check(runner.history());
  const Violation& violation = *report[Guarantee::kNoLostUpdates].violation;
  ASSERT_EQ(violation.operations.size(), 2U);
  const Operation& first = runner.history().operations[violation.operations[0]];
  const Operation& second = runner.history().operations[violation.operations[1]];
  EXPECT_EQ(first.expected, second.expected);
  EXPECT_EQ(first.topic, second.topic);
  EXPECT_TRUE(first.outcome == Outcome::kOk && second.outcome == Outcome::kOk);
}

TEST(Powers, ALostUpdateShrinksToTheTwoThatReplacedTheSame) {
  ToyRegisters backend;
  backend.writes_later = true;
  Runner runner(backend);
  const std::optional<Plan> failing = find_lost_update(runner);
  ASSERT_TRUE(failing.has_value());
  const RunResult result = runner.run(*failing);
  const std::string kind = fingerprint(*result.report[Guarantee::kNoLostUpdates].violation);
  ShrinkOptions how = untimed_shrink();
  how.runs_max = 20'000;
  how.match = ShrinkMatch::kAnyBroken;
  const ShrinkResult shrunk = shrink(runner, *failing, kind, how);
  EXPECT_EQ(shrunk.fails, 1U);
  EXPECT_LE(shrunk.events, 6U);
  EXPECT_EQ(count(shrunk.history.history, is_conditional), 2U);
  EXPECT_EQ(shrunk.plan.workload.read_many_permille.value_or(0), 0U);
  // The saved plan is all that it takes.
  ToyRegisters other;
  other.writes_later = true;
  Runner again(other);
  const RunResult replayed = again.run(parse_plan(plan_to_json(shrunk.plan))->plan);
  EXPECT_EQ(replayed.report[Guarantee::kNoLostUpdates].answer, Answer::kBreaks);
}

TEST(Powers, FaultsStrikeConditionalWritesAndNobodyIsAccused) {
  ToyRegisters backend;
  Runner runner(backend);
  PlanOptions options;
  options.backend = "toy";
  options.topics = 2;
  options.faults = {"drop-answer", "drop-request", "late-request", "delay", "truncate", "reset"};
  std::size_t unknown = 0;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    const RunResult result = runner.run(draw_plan(options, seed));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    EXPECT_NE(result.report.verdict, Verdict::kBreaks)
        << "seed " << seed << explain_violations(result.report, runner.history());
    unknown += count(runner.history(), [](const Operation& operation) {
      return operation.is_conditional() && operation.outcome == Outcome::kInfo;
    });
  }
  EXPECT_GT(unknown, 50U);
}

}  // namespace
}  // namespace causalcheck
