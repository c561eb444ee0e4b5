#include "harness/shrink/budget.h"

#include <gtest/gtest.h>

#include <chrono>

namespace causalcheck {
namespace {

// A time of zero is always over, as the default is on a very busy machine.
ShrinkOptions patience_without_time() {
  ShrinkOptions options{.time = {}};
  follow_gains(options);
  return options;
}

std::uint32_t runs_until_spent(ShrinkBudget& budget) {
  std::uint32_t count = 0;
  for (; !budget.is_spent(); ++count) budget.count_run();
  return count;
}

TEST(ShrinkBudget, StartsAgainWithEachGain) {
  const ShrinkOptions options = patience_without_time();
  ShrinkBudget budget(options);
  budget.note_size(1000);
  EXPECT_EQ(runs_until_spent(budget), options.candidates_least);
  budget.note_size(990);
  EXPECT_EQ(runs_until_spent(budget), 0U);
  budget.note_size(900);
  EXPECT_EQ(runs_until_spent(budget), options.candidates_least);
}

TEST(ShrinkBudget, EndsAtItsCapAlthoughItGains) {
  ShrinkOptions options = patience_without_time();
  options.time_max = std::chrono::seconds(0);
  ShrinkBudget budget(options);
  budget.note_gain();
  EXPECT_TRUE(budget.is_spent());
}

TEST(ShrinkBudget, GivesAClusterThreeMinutesForItsFirstCandidates) {
  ShrinkOptions options;
  allow_for_long_faults(options);
  EXPECT_LT(ShrinkBudget(options).share_of(std::chrono::seconds(179), 7), 1);
  EXPECT_GT(ShrinkBudget(options).share_of(std::chrono::seconds(181), 7), 1);
  EXPECT_GT(ShrinkBudget(options).share_of(std::chrono::seconds(61), 9), 1);
}

TEST(ShrinkBudget, GivesASlowStoreHalfAMinuteMore) {
  const ShrinkOptions options = patience_without_time();
  EXPECT_LT(ShrinkBudget(options).share_of(std::chrono::seconds(29), 1), 1);
  EXPECT_GT(ShrinkBudget(options).share_of(std::chrono::seconds(31), 1), 1);
}

TEST(ShrinkBudget, ObeysATimeThatIsSet) {
  const ShrinkOptions options{.time = {}};
  ShrinkBudget budget(options);
  budget.note_size(1);
  EXPECT_TRUE(budget.is_spent());
}

}  // namespace
}  // namespace causalcheck
