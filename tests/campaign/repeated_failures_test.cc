#include "harness/shrink/causes/repeated_failures.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>

#include "harness/workload/plan/long_fault.h"
#include "harness/workload/table/arguments.h"
#include "tests/typical_stores.h"

namespace causalcheck {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

/// Makes the runs of 600 seeds of `store`, and returns how many of the last 400 have failed.
int failures_of(TypicalStore store, RepeatedFailures& repeated,
                const std::function<bool(const Plan&)>& fails) {
  const PlanOptions options = store.options;
  int failures = 0;
  for (std::uint64_t seed = 1; seed <= 600; ++seed) {
    store.options = repeated.with_fewer_faults(options, seed);
    const Plan plan = store.plan(seed);
    if (repeated.has_keys_to_leave_out(plan)) continue;
    repeated.note(plan, fails(plan) ? "1a2b3c4d" : "");
    if (seed > 200 && fails(plan)) ++failures;
  }
  return failures;
}

// Every run of a cluster has every kind of fault, so only leaving them out can tell them apart.
TEST(RepeatedFailures, FindTheFaultOfAClusterThatEndsEachRun) {
  RepeatedFailures repeated;
  const auto pauses = [](const Plan& plan) {
    return kinds_of_long_faults(plan).contains(FaultKind::kPause);
  };
  TypicalStore store = cluster_of_three();
  store.options.variety->events = false;
  EXPECT_THAT(failures_of(store, repeated, pauses),
              testing::AllOf(testing::Gt(40), testing::Lt(130)));
  EXPECT_THAT(repeated.drawn_less(), ElementsAre(Key("the fault pause")));
}

TEST(RepeatedFailures, FindAFamilyOfKeys) {
  TypicalStore store = typical_store(R"("connects": false)", {});
  store.options.kind = "map";
  store.menu.pools.families.resize(3);
  const KeyFamily& family = store.menu.pools.families.back();
  const auto has_family = [&](const Plan& plan) {
    return std::ranges::any_of(plan.script, [&](const ScriptEntry& entry) {
      const Datum& key = entry.invocation.arguments.at(0);
      return !is_plain(key) && std::ranges::count(family.keys, key) > 0;
    });
  };
  int usual = 0;
  for (std::uint64_t seed = 201; seed <= 600; ++seed) usual += has_family(store.plan(seed)) ? 1 : 0;
  RepeatedFailures repeated;
  EXPECT_THAT(failures_of(store, repeated, has_family),
              testing::AllOf(testing::Gt(0), testing::Lt(usual / 2)));
  EXPECT_THAT(repeated.drawn_less(), ElementsAre(Key("keys of the family " + family.name)));
}

TEST(RepeatedFailures, KeepTheOnlyFamilyThatAStoreTakes) {
  TypicalStore store = typical_store(R"("connects": false)", {});
  store.options.kind = "map";
  RepeatedFailures repeated;
  Plan plan = store.plan(1);
  plan.script.front().invocation = {
      ApiVerb::kGet, {}, Datum::of_list({key_families().at(1).keys.back()})};
  for (plan.seed = 1; plan.seed <= 20; ++plan.seed) {
    EXPECT_FALSE(repeated.has_keys_to_leave_out(plan));
    repeated.note(plan, "1a2b3c4d");
  }
}

TEST(RepeatedFailures, LeaveNothingOutForARareFailure) {
  RepeatedFailures repeated;
  failures_of(set_of_nodes(true), repeated, [](const Plan& plan) {
    return plan.seed % 40 == 0 && faults_of(plan.faults).contains(FaultKind::kCrash);
  });
  EXPECT_THAT(repeated.drawn_less(), IsEmpty());
}

}  // namespace
}  // namespace causalcheck
