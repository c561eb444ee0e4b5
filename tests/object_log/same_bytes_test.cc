// A seed means the same run with g++ and clang, which both run this, and changes only on purpose.
#include <gtest/gtest.h>

#include "adapters/stores/memory/memory_adapter.h"
#include "harness/run/run.h"

namespace causalcheck {
namespace {

std::string digest_of_runs(const PlanOptions& options, bool records_calls = false) {
  Runner runner(make_memory_backend(parse_backend_url(options.backend).value()).value());
  std::string all;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Plan plan = draw_plan(options, seed);
    plan.records_calls = records_calls;
    EXPECT_FALSE(runner.run(plan).failure);
    all += to_jsonl(runner.history_file(plan));
  }
  return hex_hash(all);
}

TEST(SameBytes, OfPlainSeeds) {
  EXPECT_EQ(digest_of_runs({.backend = "memory"}), "fa993540d35c4f8d");
  EXPECT_EQ(digest_of_runs({.backend = "memory?reads=feed", .topics = 3}), "6aa95f0ad64388eb");
  EXPECT_EQ(digest_of_runs({.backend = "memory", .clients = 12, .pipeline = 3}),
            "d72ce745a4ba7c8a");
}

TEST(SameBytes, WithTheirCalls) {
  EXPECT_EQ(digest_of_runs({.backend = "memory"}, true), "a64e1bc78acb5457");
}

TEST(SameBytes, OfSeedsWithAStrategy) {
  EXPECT_EQ(digest_of_runs({.backend = "memory", .strategy = StrategyKind::kSwarm}),
            "31f0684dbfbe0873");
  EXPECT_EQ(digest_of_runs({.backend = "memory", .strategy = StrategyKind::kRarePaths}),
            "1f354374631965f7");
}

}  // namespace
}  // namespace causalcheck
