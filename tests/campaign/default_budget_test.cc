// What a timed campaign does about a busy machine, and about a store whose crashes are slow.
#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "harness/campaign/evidence_planner.h"
#include "harness/campaign/machine_load.h"
#include "harness/workload/plan/aim.h"

namespace causalcheck {
namespace {

using std::chrono::seconds;

CampaignOptions with_default_budget() {
  CampaignOptions options;
  options.plans_evidence = true;
  use_default_budget(options);
  return options;
}

/// Of a campaign that always gets this `share` of a processor.
seconds length_of_campaign(const CampaignOptions& options, double share) {
  const LoadAllowance allowance(options, [share] { return share; });
  seconds elapsed{};
  while (elapsed < *options.time + allowance.after(elapsed)) ++elapsed;
  return elapsed;
}

TEST(DefaultBudget, MakesUpForABusyMachine) {
  EXPECT_EQ(length_of_campaign(with_default_budget(), 1), seconds(10));
  EXPECT_EQ(length_of_campaign(with_default_budget(), 0.5), seconds(20));
  EXPECT_EQ(length_of_campaign(with_default_budget(), 0.01), seconds(40));
}

// The smallest programs, the small plans and the other runs are three campaigns.
TEST(DefaultBudget, MakesUpForABusyMachineInEachOfItsParts) {
  CampaignOptions part = with_default_budget();
  part.time = seconds(2);
  EXPECT_EQ(length_of_campaign(part, 1), seconds(2));
  EXPECT_EQ(length_of_campaign(part, 0.5), seconds(4));
  EXPECT_EQ(length_of_campaign(part, 0.01), seconds(8));
}

TEST(DefaultBudget, LeavesTimesThatAreSetAlone) {
  CampaignOptions options = with_default_budget();
  options.max_time = seconds(12);
  EXPECT_EQ(length_of_campaign(options, 0.5), seconds(12));
  options.max_time.reset();
  EXPECT_EQ(length_of_campaign(options, 0.5), seconds(10));
  options = with_default_budget();
  options.time = seconds(11);
  EXPECT_EQ(length_of_campaign(options, 0.5), seconds(11));
}

TEST(DefaultBudget, StaysOver) {
  double share = 1;
  const LoadAllowance allowance(with_default_budget(), [&share] { return share; });
  EXPECT_EQ(allowance.after(seconds(11)), seconds(0));
  share = 0.1;
  EXPECT_EQ(allowance.after(seconds(20)), seconds(0));
}

TEST(DefaultBudget, OwesRunsWithoutFaultsToAStoreWithCrashImages) {
  const auto leaves_out_faults = [](const CampaignOptions& options, std::uint64_t images) {
    EvidencePlanner planner(options);
    CampaignSummary summary;
    summary.runs = 50;
    summary.faults[static_cast<std::size_t>(FaultKind::kCrash)].images = images;
    std::optional<Aim> aim;
    // The other aims come first, and each is given up after a few runs.
    do {
      const auto step =
          planner.next(0, AimSupport::kScripts, EvidencePlanner::Phase::kOvertime, summary);
      aim = aim_of(step.aimed_seed.value_or(0));
    } while (aim && aim->goal != Aim::Goal::kNoFaults);
    return aim.has_value();
  };
  CampaignOptions options = with_default_budget();
  EXPECT_TRUE(leaves_out_faults(options, 1));
  EXPECT_FALSE(leaves_out_faults(options, 0));
  options.runs = 50;
  EXPECT_FALSE(leaves_out_faults(options, 1));
}

}  // namespace
}  // namespace causalcheck
