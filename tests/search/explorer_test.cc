#include "harness/search/explorer.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>

#include "adapters/adapters.h"
#include "harness/search/programs.h"
#include "harness/search/search.h"

namespace causalcheck {
namespace {

std::vector<CallProgram> programs_of(std::uint32_t clients, std::uint32_t calls,
                                     const char* alphabet = "wr") {
  return all_programs({clients, calls, parse_program(alphabet).value().front(), true}).value();
}

Explorer explore(Runner& runner, const CallProgram& program, const ExplorerOptions& options = {}) {
  const Plan plan = program_plan({}, program);
  Explorer explorer(options);
  do {
    const RunResult run = runner.run(plan, explorer);
    EXPECT_FALSE(run.failure) << run.failure->text;
    EXPECT_NE(run.report.verdict, Verdict::kBreaks);
  } while (explorer.advance(runner.history()).value());
  return explorer;
}

void expect_as_plain(const char* backend, const std::vector<CallProgram>& programs) {
  Runner runner(make_backend(backend).value());
  std::uint64_t saved = 0;
  for (const CallProgram& program : programs) {
    const Explorer reduced = explore(runner, program);
    const Explorer plain = explore(runner, program, {Equivalence::kNone});
    ASSERT_EQ(reduced.behaviours(), plain.behaviours()) << program_text(program);
    ASSERT_LE(reduced.explored().interleavings, plain.explored().interleavings);
    saved += plain.explored().interleavings - reduced.explored().interleavings;
  }
  EXPECT_GT(saved, 0U);
}

void expect_random_runs_among(const char* backend, const std::vector<CallProgram>& programs) {
  Runner runner(make_backend(backend).value());
  std::uint64_t seed = 0;
  for (const CallProgram& program : programs) {
    const Explorer all = explore(runner, program);
    Plan plan = program_plan({}, program);
    for (int i = 0; i < 30; ++i) {
      plan.seed = ++seed;
      ASSERT_FALSE(runner.run(plan).failure);
      ASSERT_TRUE(all.behaviours().contains(behaviour_of(runner.history())))
          << program_text(program) << ", seed " << seed;
    }
  }
}

TEST(Programs, AreAllThereAndTheSmallestComeFirst) {
  std::string texts;
  for (const CallProgram& program : programs_of(2, 2)) texts += program_text(program) + ' ';
  EXPECT_EQ(texts, "w,- ww,- wr,- rw,- w,w w,r ");
  // 5 ways to split 6 calls, times 64; 8 are their own mirror image; 3 splits have no write.
  EXPECT_EQ(std::ranges::count_if(
                programs_of(2, 6),
                [](const CallProgram& p) { return calls_in(p) == 6 && callers_in(p) == 2; }),
            (5 * 64 + 8) / 2 - 3);
  EXPECT_EQ(all_programs({2, 2, {ListedCall{}}, false})->size(), 5U);
}

TEST(Programs, AreReadAsTheyAreWritten) {
  EXPECT_EQ(program_text(parse_program("w1r,-,dc0").value()), "w1r,-,dc");
  for (const char* wrong : {"", "-", "x", "1", "w12", "-w", "w-", "w,w,w,w,w,w,w"}) {
    EXPECT_FALSE(parse_program(wrong)) << wrong;
  }
}

TEST(Explorer, RunsEachOrderOfConflictingStepsOnce) {
  Runner runner(make_backend("memory").value());
  const auto count = [&](const char* program, Equivalence equivalence) {
    return explore(runner, parse_program(program).value(), {equivalence}).explored().interleavings;
  };
  EXPECT_EQ(count("ww,w1w1", Equivalence::kNone), 6U);
  EXPECT_EQ(count("ww,w1w1", Equivalence::kConflicts), 1U);
  EXPECT_EQ(count("w,w,w", Equivalence::kConflicts), 6U);
  EXPECT_EQ(count("w,r,r", Equivalence::kConflicts), 4U);
}

// A plain enumeration of 6 calls takes minutes: scripts/nightly asks for it.
TEST(Explorer, FindsTheBehavioursOfAPlainEnumeration) {
  const char* const calls = std::getenv("CAUSALCHECK_PLAIN_CALLS");
  expect_as_plain(
      "memory",
      programs_of(3, calls == nullptr ? 5 : static_cast<std::uint32_t>(std::stoul(calls))));
}

TEST(Explorer, FindsThemWithTopicsDeletesAndConditions) {
  expect_as_plain("memory", programs_of(3, 4, "wrw1r1"));
  expect_as_plain("memory?keeps=latest", programs_of(3, 3, "wrdcw1"));
  expect_as_plain("fs?files=simulated", programs_of(2, 3));
}

TEST(Explorer, FindsEveryBehaviourThatRandomRunsShow) {
  expect_random_runs_among("memory", programs_of(3, 6));
}

TEST(Explorer, FindsThemWhereClientsWaitForALock) {
  const char* const sqlite = "sqlite?synchronous=off";
  const auto made = make_backend("sqlite");
  if (!made && std::getenv("CAUSALCHECK_CI") == nullptr) GTEST_SKIP() << made.error().text;
  ASSERT_TRUE(made) << made.error().text;
  expect_random_runs_among(sqlite,
                           {parse_program("ww,wr").value(), parse_program("w,w,r").value()});
}

}  // namespace
}  // namespace causalcheck
