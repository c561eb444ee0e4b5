#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/plan/script_rules.h"
#include "harness/workload/table/api_script.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

Plan plan_of_cluster(std::uint64_t seed) {
  const std::vector<std::string> kinds{"crash",      "io-error", "partition", "pause",
                                       "power-loss", "shutdown", "slow-disk"};
  const PlanOptions options{.faults = kinds,
                            .variety = Variety{.keys = true, .events = true},
                            .long_faults = {.one_in = 1,
                                            .kinds = kinds,
                                            .failover_ms = 1000,
                                            .cuts_links = true,
                                            .stops_all = true,
                                            .in_sequence = true,
                                            .nodes = 3}};
  const TableOffer offer(Datum::of_object({{"owned", Datum::of_boolean(true)},
                                           {"settles", Datum::of_boolean(true)},
                                           {"verbs", Datum::of_list({"put", "get"})}}));
  Plan plan = draw_plan(options, seed);
  draw_api_script(options, menu_of(offer, {}, pools_for(offer)), plan);
  return plan;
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
