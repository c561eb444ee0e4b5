// Whether what is offered with a violation shows it again on a backend made anew.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>

#include "harness/campaign/campaign.h"
#include "harness/campaign/replay/look_again.h"
#include "harness/campaign/replay/series.h"
#include "harness/support/files/files.h"
#include "harness/support/files/temporary_folder.h"
#include "tests/toy_backend.h"

namespace causalcheck {
namespace {

/// A campaign on logs whose reads find nothing from the reset after `resets` on.
CampaignOptions forgets_after(std::uint64_t resets) {
  CampaignOptions options;
  options.plan.backend = "toy";
  options.runs = 60;
  options.tries_again = true;
  options.make_backend = [resets]() -> Result<std::unique_ptr<Backend>> {
    auto toy = std::make_unique<ToyBackend>();
    toy->lag = [&log = *toy, resets](std::uint64_t) {
      return log.resets.size() > resets ? std::size_t{1000} : 0;
    };
    return std::unique_ptr<Backend>(std::move(toy));
  };
  return options;
}

TEST(LookAgain, FindsTheRunsThatAViolationNeedsBeforeIt) {
  // The first seed runs twice, to compare the two.
  const CampaignOptions options = forgets_after(8);
  const CampaignResult result = run_campaign(options);
  ASSERT_EQ(result.found.size(), 1U);
  const FoundViolation& found = result.found[0];
  EXPECT_EQ(found.seed, 8U);
  EXPECT_EQ(found.runs_before, 7U);
  EXPECT_EQ(found.folder_replays.fails, 0U);
  EXPECT_EQ(found.command_replays.fails, 3U);
  EXPECT_NE(found.command.find("--seeds 1..8 "), std::string::npos) << found.command;
  const std::vector<WayBack> ways = ways_back(options, found);
  ASSERT_EQ(ways.size(), 1U);
  EXPECT_EQ(ways[0].command, found.command);
  // In a longer campaign the last ones do.
  const auto series = shortest_series(options, 50, {});
  ASSERT_TRUE(series.has_value());
  EXPECT_EQ(series->seeds.first, 43U);
  EXPECT_EQ(series->seeds.last, 50U);
}

TEST(LookAgain, CountsHowOftenAViolationThatStandsAloneCameBack) {
  const CampaignOptions options = forgets_after(0);
  const CampaignResult result = run_campaign(options);
  ASSERT_EQ(result.found.size(), 1U);
  const FoundViolation& found = result.found[0];
  EXPECT_EQ(found.runs_before, 0U);
  EXPECT_EQ(found.folder_replays.fails, 1U);
  EXPECT_EQ(found.command_replays.fails, 1U);
  EXPECT_EQ(ways_back(options, found).back().text(),
            "Again: " + found.command + "\n  broke again when it was tried\n");
  EXPECT_FALSE(shortest_series(forgets_after(1000), 50, {}).has_value());
}

TEST(LookAgain, ReplaysTheSavedFilesAndNotWhatIsInMemory) {
  const TemporaryFolder out = TemporaryFolder::make("again-test").value();
  CampaignOptions options = forgets_after(0);
  options.out = out.path();
  CampaignResult result = run_campaign(options);
  ASSERT_EQ(result.found.size(), 1U);
  FoundViolation& found = result.found[0];
  EXPECT_EQ(found.folder_replays.fails, 1U);
  EXPECT_TRUE(result.problems.empty());

  ASSERT_TRUE(write_file_atomically(found.folder + "/plan.json", "{").has_value());
  found.folder_replays = {};
  look_again(options, result);
  EXPECT_EQ(found.folder_replays.tries, 0U);
  ASSERT_EQ(result.problems.size(), 1U);
  EXPECT_NE(result.problems[0].find("plan.json"), std::string::npos) << result.problems[0];
}

TEST(LookAgain, OffersAReplayWithTheGroundingOfTheCampaign) {
  CampaignOptions options;
  EXPECT_EQ(again_command(options, "out/x"), "causalcheck replay out/x");
  options.grounding = Grounding::kInstrumentation;
  EXPECT_EQ(again_command(options, "out/x"),
            "causalcheck replay out/x --grounding instrumentation");
}

TEST(LookAgain, LeavesOutWhatNeverWorkedUnlessNothingDid) {
  FoundViolation found;
  found.folder = "out/x-7";
  found.command = "causalcheck fuzz x --seed 7";
  found.folder_replays = {0, 10};
  found.command_replays = {1, 3};
  ASSERT_EQ(ways_back({}, found).size(), 1U);
  EXPECT_EQ(ways_back({}, found)[0].text(),
            "Again: causalcheck fuzz x --seed 7\n  broke again in 1 of 3 tries\n");
  found.command_replays = {0, 3};
  ASSERT_EQ(ways_back({}, found).size(), 2U);
  EXPECT_EQ(ways_back({}, found)[0].text(),
            "Again: causalcheck replay out/x-7\n  did not break again in 10 tries\n");
}

}  // namespace
}  // namespace causalcheck
