#include <gtest/gtest.h>

#include <cstddef>

#include "harness/shrink/scripts/drop_elements.h"
#include "harness/shrink/scripts/periods.h"

namespace causalcheck {
namespace {

/// How many of so many `writes` are left, if a failure needs a multiple of `period`, and `least`.
std::size_t writes_left(std::size_t writes, std::size_t period, std::size_t least) {
  CallScript best(writes + 1, {.verb = Verb::kInvoke, .invocation = {ApiVerb::kPut}});
  for (std::size_t i = 0; i < writes; i += 3) best[i].invocation.verb = ApiVerb::kDelete;
  best.back().invocation.verb = ApiVerb::kGet;
  const auto attempt = [&](const CallScript& one) {
    const bool fails = one.size() > least && (one.size() - 1) % period == 0;
    if (fails) best = one;
    return fails;
  };
  while (drop_periods(best, attempt)) {
  }
  return best.size() - 1;
}

TEST(Periods, GoDownToTheLeastMultiple) {
  EXPECT_EQ(writes_left(99, 3, 4), 6U);
  EXPECT_EQ(writes_left(121, 11, 12), 22U);
  EXPECT_EQ(writes_left(371, 53, 54), 106U);
}

TEST(Periods, LeaveALongScriptThatNeedsManyCalls) {
  EXPECT_EQ(writes_left(700, 7, 200), 203U);
  EXPECT_EQ(writes_left(1280, 256, 257), 512U);
  EXPECT_EQ(writes_left(22, 11, 12), 22U);
}

TEST(DropStretches, SamplesALongListThatGainsNothing) {
  const auto tries = [](std::size_t size, bool samples) {
    std::size_t count = 0;
    drop_stretches([size] { return size; }, [&](std::size_t, std::size_t) { ++count; }, samples);
    return count;
  };
  EXPECT_GT(tries(2000, false), 2000U);
  EXPECT_LT(tries(2000, true), 60U);
  EXPECT_EQ(tries(kLongList, true), tries(kLongList, false));
}

}  // namespace
}  // namespace causalcheck
