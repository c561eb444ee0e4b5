// Transactions in whole runs: made, recorded, judged, saved, shrunk.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "adapters/adapters.h"
#include "checker/checker.h"
#include "checker/explain.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/run.h"
#include "harness/shrink/shrink.h"
#include "harness/workload/plan/plan_file.h"
#include "tests/untimed_shrink.h"

namespace causalcheck {
namespace {

constexpr const char* kRight = "memory?keeps=latest";
constexpr const char* kApart = "memory?keeps=latest&transactions=apart";

Plan transaction_plan(std::uint64_t seed, std::vector<std::string> faults = {}) {
  PlanOptions options;
  options.backend = "memory";
  options.topics = 2 + static_cast<std::uint32_t>(seed % 4);
  options.events = 60;
  options.faults = std::move(faults);
  return draw_plan(options, seed);
}

/// The steps of each transaction of a run, by its number.
std::map<std::uint32_t, std::vector<Operation>> transactions_of(const History& history) {
  std::map<std::uint32_t, std::vector<Operation>> found;
  for (const Operation& operation : history.operations) {
    if (operation.transaction != 0) found[operation.transaction].push_back(operation);
  }
  return found;
}

TEST(Transactions, TouchTwoToFourRelatedTopicsAndEndAsOne) {
  Runner runner(make_backend(kRight).value());
  std::map<std::string, std::size_t> kinds;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const RunResult result = runner.run(
        transaction_plan(seed, seed % 2 == 0 ? std::vector<std::string>()
                                             : std::vector<std::string>{"drop-answer", "reset"}));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    EXPECT_NE(result.report.verdict, Verdict::kBreaks)
        << "seed " << seed << explain_violations(result.report, runner.history());
    for (const auto& [number, steps] : transactions_of(runner.history())) {
      EXPECT_GE(steps.size(), 2U);
      EXPECT_LE(steps.size(), 4U);
      bool reads = false;
      bool writes = false;
      for (const Operation& step : steps) {
        (step.is_write() ? writes : reads) = true;
        EXPECT_EQ(step.client, steps.front().client);
        EXPECT_EQ(step.outcome, steps.front().outcome) << "an error is one of all steps";
      }
      ++kinds[reads && writes ? "both" : reads ? "reads" : "writes"];
      if (steps.front().outcome == Outcome::kInfo) ++kinds["unknown"];
    }
  }
  for (const char* kind : {"both", "reads", "writes", "unknown"}) EXPECT_GT(kinds[kind], 20U);
}

// Whoever judges the file later must come to the same.
TEST(Transactions, ARecordedFileIsJudgedAsTheRunWas) {
  std::size_t broke = 0;
  for (const char* backend : {kRight, kApart}) {
    Runner runner(make_backend(backend).value());
    for (std::uint64_t seed = 1; seed <= 25; ++seed) {
      const Plan plan = transaction_plan(seed);
      const RunResult result = runner.run(plan);
      ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
      const std::string bytes = to_jsonl(runner.history_file(plan));
      const bool has_any = !transactions_of(runner.history()).empty();
      EXPECT_EQ(bytes.substr(0, 60).find("\"version\":2,") != std::string::npos, has_any);
      const auto read = parse_history(bytes);
      ASSERT_TRUE(read.has_value()) << read.error().text;
      EXPECT_EQ(to_jsonl(*read), bytes);
      const Report again = check(read->history);
      EXPECT_EQ(explain(again, read->history), explain(result.report, runner.history()));
      if (again[Guarantee::kReadAtomic].answer == Answer::kBreaks) ++broke;
      // So does the run that is made again from its saved plan.
      const auto loaded = parse_plan(plan_to_json(runner.explicit_plan(plan)));
      ASSERT_TRUE(loaded.has_value()) << loaded.error().text;
      ASSERT_FALSE(runner.run(loaded->plan).failure.has_value());
      EXPECT_EQ(to_jsonl(runner.history_file(loaded->plan)), bytes) << "seed " << seed;
    }
  }
  EXPECT_GT(broke, 8U);
}

TEST(Transactions, AFracturedReadShrinksToTheTwoThatMet) {
  Runner runner(make_backend(kApart).value());
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = transaction_plan(seed);
    const Report report = runner.run(plan).report;
    if (report[Guarantee::kReadAtomic].answer != Answer::kBreaks) continue;
    const std::string kind = fingerprint(*report[Guarantee::kReadAtomic].violation);
    ShrinkOptions how = untimed_shrink();
    how.runs_max = 2'000;
    how.match = ShrinkMatch::kAnyBroken;
    const ShrinkResult shrunk = shrink(runner, plan, kind, how);
    EXPECT_EQ(shrunk.fails, 1U);
    EXPECT_LE(shrunk.events, 8U);
    EXPECT_LE(transactions_of(shrunk.history.history).size(), 3U);
    return;
  }
  FAIL() << "none was found";
}

// With one topic there is nothing to write together: a saved plan, and a seed, run as ever.
TEST(Transactions, OneTopicHasNone) {
  Runner runner(make_backend(kRight).value());
  Plan plan = transaction_plan(3);
  plan.topics = 1;
  const RunResult result = runner.run(plan);
  EXPECT_TRUE(transactions_of(runner.history()).empty());
  EXPECT_EQ(result.report[Guarantee::kReadAtomic].why,
            "a transaction needs several topics: --topics 2 or more");
  EXPECT_EQ(to_jsonl(runner.history_file(plan)).find("read-atomic"), std::string::npos);
}

}  // namespace
}  // namespace causalcheck
