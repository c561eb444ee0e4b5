// Runs that check an isolation level: the planted bugs show their anomalies, correct stores hold.
#include "fixtures/bugs/isolation_bugs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "checker/explain.h"
#include "harness/run/run.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {
namespace {

constexpr std::uint64_t kIsolationSeeds = 15;

struct IsolationRuns {
  std::set<std::string> anomalies{};
  std::set<Guarantee> broken{};
  std::uint64_t judged = 0;
  std::uint64_t undecided = 0;
  std::uint64_t deletes = 0;
  std::string explanation{};  // of the first violation
};

/// Runs of the bug `name`, or of its control, that are checked for `level` alone of the six.
IsolationRuns isolation_runs(std::string_view name, bool has_bug, Guarantee level) {
  const std::vector<PlantedBug> bugs = isolation_bugs();
  const PlantedBug& bug = *std::ranges::find(bugs, name, &PlantedBug::name);
  const std::unique_ptr<Backend> backend = has_bug ? bug.make() : bug.make_twin();
  RunnerOptions options;
  options.settings.claims = GuaranteeSet{level};
  Runner runner(*backend, options);
  PlanOptions plans;
  plans.backend = name;
  plans.topics = bug.topics;
  IsolationRuns runs;
  for (std::uint64_t seed = 1; seed <= kIsolationSeeds; ++seed) {
    const RunResult result = runner.run(draw_plan(plans, seed));
    EXPECT_FALSE(result.failure.has_value());
    runs.judged += result.report[level].judged;
    runs.undecided += result.report[level].undecided ? 1U : 0U;
    for (const Operation& o : runner.history().operations) runs.deletes += o.is_delete ? 1U : 0U;
    for (const Violation* violation : all_violations(result.report)) {
      runs.broken.insert(violation->guarantee);
      runs.anomalies.insert(violation->anomaly);
      if (runs.explanation.empty()) runs.explanation = explain(*violation, runner.history());
    }
  }
  return runs;
}

TEST(IsolationBugs, EachBreaksItsLevelAloneByItsAnomaly) {
  using testing::Contains;
  using testing::ElementsAre;
  const auto lost = isolation_runs("unchecked-writes", true, Guarantee::kSnapshotIsolation);
  EXPECT_THAT(lost.broken, ElementsAre(Guarantee::kSnapshotIsolation));
  EXPECT_THAT(lost.anomalies, Contains("lost-update"));
  const auto skewed = isolation_runs("unchecked-reads", true, Guarantee::kSerializable);
  EXPECT_THAT(skewed.broken, ElementsAre(Guarantee::kSerializable));
  EXPECT_THAT(skewed.anomalies, ElementsAre("write-skew"));
  EXPECT_THAT(skewed.explanation, testing::HasSubstr(" -rw-> transaction "));
  const auto forked = isolation_runs("forked-snapshots", true, Guarantee::kSnapshotIsolation);
  EXPECT_THAT(forked.broken, ElementsAre(Guarantee::kSnapshotIsolation));
  EXPECT_THAT(forked.anomalies, Contains("long-fork"));
}

TEST(IsolationBugs, WhatIsLegalAtALevelHoldsAndIsExercised) {
  for (const IsolationRuns& runs :
       {isolation_runs("unchecked-reads", true, Guarantee::kStrongSnapshotIsolation),
        isolation_runs("unchecked-reads", false, Guarantee::kStrictSerializable),
        isolation_runs("unchecked-writes", false, Guarantee::kSnapshotIsolation),
        isolation_runs("forked-snapshots", false, Guarantee::kStrongSessionSnapshotIsolation)}) {
    EXPECT_THAT(runs.broken, testing::IsEmpty()) << runs.explanation;
    EXPECT_GT(runs.judged, 0U);
    EXPECT_EQ(runs.undecided, 0U);
    EXPECT_EQ(runs.deletes, 0U);
  }
}

}  // namespace
}  // namespace causalcheck
