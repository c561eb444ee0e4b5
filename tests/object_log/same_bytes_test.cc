// A seed means the same run with g++ and clang, which both run this, and changes only on purpose.
#include <gtest/gtest.h>

#include "adapters/stores/memory/memory_adapter.h"
#include "harness/run/run.h"

namespace causalcheck {
namespace {

std::string digest_of_runs(const PlanOptions& options) {
  Runner runner(make_memory_backend(parse_backend_url(options.backend).value()).value());
  std::string all;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const Plan plan = draw_plan(options, seed);
    EXPECT_FALSE(runner.run(plan).failure);
    all += to_jsonl(runner.history_file(plan));
  }
  return hex_hash(all);
}

TEST(SameBytes, OfPlainSeeds) {
  EXPECT_EQ(digest_of_runs({.backend = "memory"}), "be6b0937334b320d");
  EXPECT_EQ(digest_of_runs({.backend = "memory?reads=feed", .topics = 3}), "3a135ed5d4ae8330");
  EXPECT_EQ(digest_of_runs({.backend = "memory", .clients = 12, .pipeline = 3}),
            "417cffc24d267036");
}

TEST(SameBytes, OfSeedsWithAStrategy) {
  EXPECT_EQ(digest_of_runs({.backend = "memory", .strategy = StrategyKind::kSwarm}),
            "c01e0ddbe6eac6fe");
  EXPECT_EQ(digest_of_runs({.backend = "memory", .strategy = StrategyKind::kRarePaths}),
            "4e3f507d9bb8bd79");
}

}  // namespace
}  // namespace causalcheck
