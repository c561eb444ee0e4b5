#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "tests/typical_stores.h"

namespace causalcheck {
namespace {

Plan plan_of_cluster(std::uint64_t seed) {
  TypicalStore store = cluster_of_three();
  store.options.variety->values = false;
  store.options.kind = "map";
  return store.plan(seed);
}

TEST(ClusterDraws, EachFaultHasAKeyThatIsWrittenOnceBeforeItAndReadAtTheEnd) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const Plan plan = plan_of_cluster(seed);
    for (std::uint32_t fault = 0; fault < long_faults_of(plan).size(); ++fault) {
      std::vector<std::size_t> places;
      for (std::size_t i = 0; i < plan.script.size(); ++i) {
        if (plan.script[i].invocation.arguments.at(0) == Datum("w" + std::to_string(fault)))
          places.push_back(i);
      }
      ASSERT_EQ(places.size(), 2U) << "seed " << seed << ", fault " << fault;
      const ScriptEntry& write = plan.script[places.front()];
      EXPECT_EQ(write.invocation.verb, ApiVerb::kPut);
      EXPECT_LE(std::pair(write.due_fault, write.due_ms), std::pair(fault, kDueAtTrigger));
      EXPECT_GT(places.back(), settle_in(plan.script));
    }
  }
}

TEST(ClusterDraws, BulkWritesMeetEachAbsenceOfALeaderAndOfAFollower) {
  std::set<std::pair<std::string, LongFault::Target>> met;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const Plan plan = plan_of_cluster(seed);
    const auto bulk = std::ranges::find_if(plan.script, &ScriptEntry::is_bulk);
    if (bulk == plan.script.end() || bulk->due_ms == 0) continue;
    const LongFault fault = long_faults_of(plan).at(bulk->due_fault);
    met.emplace(fault.kind, fault.target);
  }
  for (const char* const kind : {"crash", "partition", "pause", "power-loss"}) {
    EXPECT_TRUE(met.contains({kind, LongFault::Target::kLeader})) << kind;
    EXPECT_TRUE(met.contains({kind, LongFault::Target::kFollower}) ||
                met.contains({kind, LongFault::Target::kMinority}))
        << kind;
  }
}

}  // namespace
}  // namespace causalcheck
