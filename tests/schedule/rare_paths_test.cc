#include "harness/run/schedule/picking/rare_paths.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace causalcheck {
namespace {

constexpr std::uint32_t kMillion = 1'000'000;

/// What the calls of one run draw from a million values. After `trouble` a call draws a node, too.
std::vector<std::uint32_t> answers_of_run(std::uint64_t seed, std::uint32_t trouble, int calls) {
  Choices choices(seed);
  RarePaths paths;
  paths.begin(choices);
  std::vector<std::uint32_t> answers;
  for (int i = 0; i < calls; ++i) {
    paths.call_begins(0);
    if (answers.emplace_back(paths.draw(0, kMillion)) == trouble) {
      EXPECT_LT(paths.draw(0, 3), 3U);
    }
    paths.step(0);
    paths.call_ends(0);
  }
  return answers;
}

TEST(RarePaths, KeepsToTheValueThatLeadsSomewhereAndTriesTheOthersOnce) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    for (const std::uint32_t trouble : {0U, 1U, kMillion - 1}) {
      const std::vector<std::uint32_t> answers = answers_of_run(seed, trouble, 100);
      EXPECT_GT(std::count(answers.begin(), answers.end(), trouble), 30);
      EXPECT_EQ(std::count(answers.begin(), answers.end(), 2U), 1);
    }
  }
}

TEST(RarePaths, LeavesTheFirstCallAndTheEndOfALongRunInPeace) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const std::vector<std::uint32_t> answers = answers_of_run(seed, 1, 600);
    EXPECT_NE(answers.front(), 1U);
    EXPECT_EQ(std::count(answers.begin() + 300, answers.end(), 1U), 0);
  }
}

TEST(RarePaths, AnswersTheSameWithEveryCompiler) {
  std::uint64_t digest = 0;
  for (const std::uint32_t answer : answers_of_run(7, 1, 300)) digest = split_mix(digest + answer);
  EXPECT_EQ(digest, 9681220713834171643U);
}

TEST(RarePaths, NobodyNapsForEver) {
  IdSet ready;
  for (const std::uint32_t fiber : {0U, 1U, 9U}) ready.insert(fiber);
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Choices choices(seed);
    RarePaths paths;
    paths.begin(choices);
    paths.call_begins(9);  // the others are in no call, and never nap
    std::uint32_t current = 9;
    int turns = 0;
    for (int i = 0; i < 1000; ++i) {
      paths.step(current);
      current = paths.pick(ready, current);
      turns += current == 9 ? 1 : 0;
    }
    EXPECT_GT(turns, 20);
  }
}

}  // namespace
}  // namespace causalcheck
