#include "harness/workload/cascade/latency.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

TEST(LatencyHistogram, PutsEachCallIntoTheBucketThatHoldsIt) {
  // Every bucket begins where the one before ends, and is at most a quarter wider than its start.
  for (std::size_t i = 1; i < 120; ++i) {
    const auto begin = LatencyHistogram::end_of(i - 1);
    const auto end = LatencyHistogram::end_of(i);
    ASSERT_LT(begin, end) << i;
    EXPECT_LE(end - begin, begin / 4) << i;
    for (const auto time : {begin, end - 1ns}) {
      LatencyHistogram one;
      one.add(time);
      EXPECT_EQ(one.buckets().size(), i + 1) << time.count();
    }
  }
  LatencyHistogram first;
  for (const auto time : {-1ns, 0ns, 1ns, 1023ns}) first.add(time);
  EXPECT_EQ(first.buckets(), (std::vector<std::uint64_t>{4}));
}

TEST(LatencyHistogram, ItsQuantilesAreThoseOfTheCallsUpToABucket) {
  LatencyHistogram latency;
  EXPECT_EQ(latency.quantile(0.5), 0ns);
  for (int i = 1; i <= 1000; ++i) latency.add(i * 1ms);
  EXPECT_EQ(latency.calls(), 1000U);
  const std::vector<std::pair<double, std::chrono::nanoseconds>> expected{
      {0.001, 1ms}, {0.5, 500ms}, {0.99, 990ms}, {1.0, 1s}};
  for (const auto& [share, exact] : expected) {
    EXPECT_GT(latency.quantile(share), exact) << share;
    EXPECT_LE(latency.quantile(share), exact + exact / 4) << share;
  }
  LatencyHistogram slow;
  slow.add(1h);
  EXPECT_GT(slow.quantile(0.01), 1h);
}

TEST(LatencyHistogram, MergesAsIfAllWereOne) {
  LatencyHistogram a;
  LatencyHistogram b;
  LatencyHistogram both;
  for (int i = 0; i < 50; ++i) {
    a.add(i * 1us);
    b.add(i * i * 1us);
    both.add(i * 1us);
    both.add(i * i * 1us);
  }
  a.merge(b);
  EXPECT_EQ(a, both);
  a.merge({});
  EXPECT_EQ(a, both);
}

TEST(BriefTime, HasTwoDigitsOrMore) {
  EXPECT_EQ(brief_time(0ns), "0.0 us");
  EXPECT_EQ(brief_time(1234ns), "1.2 us");
  EXPECT_EQ(brief_time(999'400ns), "999 us");
  EXPECT_EQ(brief_time(999'600ns), "1.0 ms");
  EXPECT_EQ(brief_time(12'300us), "12 ms");
  EXPECT_EQ(brief_time(999'600us), "1.0 s");
  EXPECT_EQ(brief_time(75s), "75 s");
}

}  // namespace
}  // namespace causalcheck
