// The order in which faults are aimed at sites, and when a survey has had enough.
#include "harness/workload/disk/site_ledger.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace causalcheck {
namespace {

using testing::ElementsAre;

TEST(SiteLedger, TriesEachSiteBeforeItRepeatsAnyAndTheLastCallBeforeTheFirst) {
  const SiteLedger::Survey survey{
      {{FaultKind::kCrash, "a"}, 1}, {{FaultKind::kIoError, "a"}, 9}, {{.name = "b"}, 5}};
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SiteLedger ledger;
    ledger.add_survey(seed, survey);
    ShapeDraws draws(seed);
    std::map<SiteLedger::Site, std::vector<std::size_t>> calls;
    for (std::uint32_t i = 0; !ledger.seeds_that_owe().empty(); ++i) {
      const SiteLedger::Turn turn = ledger.take_turns(survey, 1, draws).at(0);
      EXPECT_EQ(turn.tries, i / survey.size());
      calls[turn.site].push_back(turn.call);
      ledger.note_hit(turn.site);
    }
    EXPECT_THAT((calls[{FaultKind::kCrash, "a"}]), ElementsAre(0));
    EXPECT_THAT((calls[{FaultKind::kIoError, "a"}]), ElementsAre(8, 0));
    EXPECT_THAT(calls[{.name = "b"}], ElementsAre(4, 0));
  }
}

TEST(SiteLedger, OwesOneTryToEachFurtherStackUpToALimit) {
  SiteLedger::Survey survey;
  for (std::uint32_t stack = 0; stack < 100; ++stack) survey[{.name = "a", .stack = stack}] = 5;
  SiteLedger ledger;
  ShapeDraws draws(1);
  ledger.add_survey(1, survey);
  std::map<std::uint32_t, int> tries;
  while (ledger.owed_in(survey) > 0) {
    const SiteLedger::Site site = ledger.take_turns(survey, 1, draws).at(0).site;
    ledger.note_hit(site);
    ++tries[site.stack];
  }
  EXPECT_EQ(tries.size(), 32U);
  for (const auto& [stack, count] : tries) EXPECT_EQ(count, stack == 0 ? 2 : 1);
}

TEST(SiteLedger, GivesUpASiteThatNoTryHitsAndRemembersItForLaterSurveys) {
  const SiteLedger::Survey survey{{{.name = "a"}, 1}};
  SiteLedger ledger;
  ShapeDraws draws(1);
  ledger.add_survey(7, survey);
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(ledger.seeds_that_owe(), ElementsAre(7));
    EXPECT_EQ(ledger.take_turns(survey, 3, draws).size(), 1U);
  }
  ledger.add_survey(8, survey);
  ledger.add_survey(9, {{{.name = "a"}, 1}, {{.name = "b"}, 1}});
  EXPECT_THAT(ledger.seeds_that_owe(), ElementsAre(9));
}

}  // namespace
}  // namespace causalcheck
