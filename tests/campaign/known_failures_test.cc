#include "harness/campaign/known/known_failures.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "fixtures/bugs/stale_follower.h"
#include "harness/campaign/campaign.h"
#include "tests/toy_backend.h"

namespace causalcheck {
namespace {

constexpr const char* kToday = "2027-02-28";

std::string problem_of(std::string_view text) {
  const auto known = parse_known_failures(text, kToday);
  return known ? "" : known.error().text;
}

TEST(KnownFailures, StandALineEachWithALastDayAndAReason) {
  const auto known = parse_known_failures(
      "# accepted\n\n22e700b7 2027-02-28 the cache may lag\r\n  081575b5\t2027-02-27  gone soon \n",
      kToday);
  ASSERT_TRUE(known) << known.error().text;
  ASSERT_EQ(known->size(), 2U);
  EXPECT_EQ((*known)[0].fingerprint, "22e700b7");
  EXPECT_EQ((*known)[0].text(), "known until 2027-02-28: the cache may lag");
  EXPECT_FALSE((*known)[0].is_over) << "the last day counts";
  EXPECT_EQ((*known)[1].reason, "gone soon");
  EXPECT_TRUE((*known)[1].is_over);
}

TEST(KnownFailures, AreRefusedByLineAndSayWhatToWrite) {
  EXPECT_NE(problem_of("\nread-your-writes 2027-03-31 x").find("line 2: it has to begin with a"),
            std::string::npos);
  EXPECT_NE(problem_of("22e700b7 2027-02-30 x").find("as 2027-03-31, not \"2027-02-30\""),
            std::string::npos);
  EXPECT_NE(problem_of("22e700b7 tomorrow x").find("the last day"), std::string::npos);
  EXPECT_EQ(problem_of("22e700b7 2027-03-31 "), "line 1: it must end with a reason");
  EXPECT_EQ(problem_of("22e700b7 2027-03-31 a\n22e700b7 2027-03-31 b"),
            "line 2: 22e700b7 appears twice");
}

/// A campaign on a log whose reads lag.
CampaignOptions stale_reads(std::vector<KnownFailure> known) {
  CampaignOptions options;
  options.plan.backend = "planted:stale-follower";
  options.make_backend = []() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<StaleFollower>());
  };
  options.runs = 20;
  options.on_violation = OnViolation::kKeepGoing;
  options.known_file = "known.txt";
  options.known = std::move(known);
  return options;
}

TEST(KnownFailures, DoNotFailACampaignUntilTheirDayIsPast) {
  // What a team does: run, add what is offered, and run again until nothing is.
  std::string file;
  CampaignResult result = run_campaign(stale_reads({}));
  for (int round = 0; round < 20 && !result.found.empty(); ++round) {
    EXPECT_EQ(result.verdict.verdict, Verdict::kBreaks);
    for (const FoundViolation& found : result.found) {
      for (std::size_t at = 0; at < found.to_accept.size();) {
        const std::string line = found.to_accept.substr(at, found.to_accept.find('\n', at) - at);
        if (file.find(line.substr(0, 8)) == std::string::npos) file += line + '\n';
        at += line.size() + 1;
      }
    }
    const auto known = parse_known_failures(file, "2000-01-01");
    ASSERT_TRUE(known) << known.error().text;
    result = run_campaign(stale_reads(*known));
  }
  EXPECT_TRUE(result.found.empty());
  EXPECT_NE(result.verdict.verdict, Verdict::kBreaks) << result.verdict.why;
  EXPECT_EQ(result.summary.broke, 0U);
  ASSERT_FALSE(result.known.empty());
  EXPECT_GT(result.known.front().runs, 0U) << "they are counted all the same";

  const auto over = parse_known_failures(file, "2999-01-01");
  ASSERT_TRUE(over);
  const CampaignResult later = run_campaign(stale_reads(*over));
  EXPECT_EQ(later.verdict.verdict, Verdict::kBreaks);
  EXPECT_GT(later.known.front().runs, 0U);
}

TEST(KnownFailures, HideNothingElseInTheSameRun) {
  Report report;
  report.verdict = Verdict::kBreaks;
  const auto breaks = [&](Guarantee id) -> Violation& {
    report[id].answer = Answer::kBreaks;
    report[id].broken = 1;
    Violation& violation = report[id].violation.emplace();
    violation.guarantee = id;
    return violation;
  };
  const std::string accepted = fingerprint(breaks(Guarantee::kReadYourWrites));
  breaks(Guarantee::kNoLostWrites);
  std::vector<KnownFailure> known{{accepted, "2027-03-31", "it lags", false, 0}};
  accept_known(known, report);
  EXPECT_EQ(report.verdict, Verdict::kBreaks);
  EXPECT_EQ(first_broken(report)->guarantee, Guarantee::kNoLostWrites);
  EXPECT_EQ(report[Guarantee::kReadYourWrites].why, "known until 2027-03-31: it lags");
  EXPECT_EQ(known.front().runs, 1U);
}

/// A campaign on a log that finds nothing for a while, lags later on, or both.
CampaignResult forgetful_log(bool finds_nothing, bool lags, const std::string& file) {
  CampaignOptions options;
  options.runs = 1;
  options.known_file = "known.txt";
  options.known = parse_known_failures(file, "2000-01-01").value();
  options.make_backend = [=]() -> Result<std::unique_ptr<Backend>> {
    auto toy = std::make_unique<ToyBackend>();
    toy->lag = [=](std::uint64_t read) -> std::size_t {
      if (finds_nothing && read >= 15 && read < 25) return 1000;
      return lags && read >= 35 ? 4 : 0;
    };
    return std::unique_ptr<Backend>(std::move(toy));
  };
  return run_campaign(options);
}

TEST(KnownFailures, HideNoOtherViolationOfTheSameGuarantee) {
  const std::string file = forgetful_log(true, false, "").found.at(0).to_accept;
  const CampaignResult accepted = forgetful_log(true, false, file);
  EXPECT_EQ(accepted.verdict.verdict, Verdict::kHolds) << accepted.verdict.why;
  EXPECT_EQ(accepted.summary[Guarantee::kMonotonicReads].word(), "known");

  const CampaignResult both = forgetful_log(true, true, file);
  EXPECT_EQ(both.summary[Guarantee::kMonotonicReads].word(), "breaks");
  EXPECT_EQ(both.summary[Guarantee::kMonotonicReads].runs_known, 1U);
  ASSERT_EQ(both.verdict.verdict, Verdict::kBreaks);
  EXPECT_EQ(file.find(both.found.at(0).fingerprint), std::string::npos);
  EXPECT_EQ(forgetful_log(true, true, file + both.found.at(0).to_accept).verdict.verdict,
            Verdict::kHolds)
      << "the lines that are offered accept all of the run";
}

}  // namespace
}  // namespace causalcheck
