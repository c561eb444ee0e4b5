#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/table/api_script.h"
#include "harness/workload/table/pools.h"

namespace causalcheck {
namespace {

TEST(ClusterDraws, BulkWritesMeetEachAbsenceOfALeaderAndOfAFollower) {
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
  const TableOffer offer(Datum::of_object(
      {{"owned", Datum::of_boolean(true)}, {"verbs", Datum::of_list({"put", "get"})}}));
  const ApiMenu menu = menu_of(offer, {}, pools_for(offer));
  std::set<std::pair<std::string, LongFault::Target>> met;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Plan plan = draw_plan(options, seed);
    draw_api_script(options, menu, plan);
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
