// What is said of a campaign, by results that are made up.
#include "harness/cli/print/campaign_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "harness/cli/print/campaign_page.h"
#include "harness/cli/print/json/campaign_json.h"
#include "harness/cli/print/junit.h"
#include "harness/cli/print/prometheus.h"
#include "harness/report/summary/broken_text.h"

namespace causalcheck::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

CampaignResult shrunk_on_threads(std::uint32_t fails) {
  CampaignResult result;
  result.declared.execution = Execution::kThreads;
  result.verdict.verdict = Verdict::kBreaks;
  FoundViolation found;
  found.seed = 7;
  found.runs = 1;
  found.explanation = "the recorded run in words\n";
  found.folder = "out/x-7";
  found.command = "causalcheck fuzz x --seed 7";
  found.events = 120;
  found.shrunk_events = 6;
  found.shrink_finished = true;
  found.shrunk_explanation = "the shrunk run in words\n";
  found.shrunk_broken = {{Guarantee::kCausal, "a class", "the shrunk run in words\n"}};
  found.shrunk_folder = "out/x-7/shrunk";
  found.shrunk_replays = {fails, 10};
  result.examples[static_cast<std::size_t>(Guarantee::kCausal)].seeds = {7};
  result.examples[static_cast<std::size_t>(Guarantee::kCausal)].lowest.explanation =
      "the recorded run in words\n";
  result.found.push_back(found);
  return result;
}

TEST(CampaignText, ShowsAShrunkRunThatFailsReliably) {
  const CampaignResult result = shrunk_on_threads(9);
  const std::string text = campaign_to_text({}, result);
  EXPECT_THAT(text, HasSubstr("the shrunk run in words\n"
                              "  seed 7, 1 run of this kind, shrunk from 120 events to 6\n"
                              "  the shrunk run failed again in 9 of 10 replays\n"));
  EXPECT_THAT(text, Not(HasSubstr("the recorded run")));
  EXPECT_THAT(result.found[0].folders(), testing::ElementsAre("out/x-7/shrunk", "out/x-7"));
  EXPECT_THAT(broken_text({}, result, Guarantee::kCausal).explanation,
              HasSubstr("from 120 events to 6; it failed again in 9 of 10 replays.\n"));
}

TEST(CampaignText, DoesNotSayShrunkOfARunThatKeptItsSize) {
  CampaignResult result = shrunk_on_threads(9);
  FoundViolation& found = result.found[0];
  found.shrunk_events = found.events;
  EXPECT_THAT(campaign_to_text({}, result), HasSubstr("kind, still 120 events after shrinking\n"));
  found.calls = found.shrunk_calls = 2;
  found.shrunk_faults = 1;
  EXPECT_THAT(campaign_to_text({}, result),
              HasSubstr("kind, still 2 calls and 1 fault after shrinking\n"));
  EXPECT_THAT(broken_text({}, result, Guarantee::kCausal).explanation,
              HasSubstr("seed 7, still 2 calls and 1 fault after shrinking; it failed again"));
}

TEST(CampaignText, SpellsOutTheProgramOfAFailure) {
  CampaignResult result = shrunk_on_threads(9);
  result.found[0].plan.program = parse_program("wd,-,rc").value();
  EXPECT_THAT(campaign_to_text({}, result),
              HasSubstr("program wd,-,rc (A: write, delete; C: read, compare-and-set), 1 run"));
  result.found[0].plan.program = parse_program("w1,r").value();
  EXPECT_THAT(campaign_to_text({}, result), HasSubstr("(A: write t1; B: read t0)"));
}

TEST(CampaignText, DoesNotSayHoldsOfWhatTheShownRunBreaks) {
  for (const std::uint32_t fails : {9U, 1U}) {  // whether the shrunk run is the one shown
    CampaignResult result = shrunk_on_threads(fails);
    result.summary.runs = 1;
    GuaranteeTally& tally = result.summary.guarantees[static_cast<std::size_t>(Guarantee::kCausal)];
    tally.claimed = true;
    tally.runs_judged = 1;
    EXPECT_THAT(campaign_to_text({}, result),
                HasSubstr(fails == 9 ? "causal               breaks in the shrunk run only\n"
                                     : "causal               holds"));
  }
}

TEST(CampaignText, ShowsTheRecordedRunWhereTheShrunkOneHardlyEverFails) {
  for (const std::uint32_t fails : {0U, 1U, 5U}) {
    const CampaignResult result = shrunk_on_threads(fails);
    const std::string doubt = "failed again in " + std::to_string(fails) + " of 10 replays";
    const std::string text = campaign_to_text({}, result);
    EXPECT_THAT(text, HasSubstr("the recorded run in words\n  seed 7, 1 run of this kind\n"
                                "  shrunk from 120 events to 6, but that run " +
                                doubt + "\n"));
    EXPECT_THAT(text, Not(HasSubstr("the shrunk run in words")));
    EXPECT_THAT(result.found[0].folders(), testing::ElementsAre("out/x-7", "out/x-7/shrunk"));
    const std::string broken = broken_text({}, result, Guarantee::kCausal).explanation;
    EXPECT_THAT(broken, testing::StartsWith("the recorded run in words\n"));
    EXPECT_THAT(broken, HasSubstr("shrunk from 120 events to 6, but that run " + doubt + ".\n"));
    EXPECT_LT(broken.find("Artifact: out/x-7\n"), broken.find("Artifact: out/x-7/shrunk\n"));
  }
}

TEST(CampaignText, KeepsSingularAndPluralApart) {
  CampaignResult result;
  result.summary.runs = 1;
  result.summary.events = 100;
  GuaranteeTally& causal = result.summary.guarantees[static_cast<std::size_t>(Guarantee::kCausal)];
  causal = {.runs_judged = 1, .runs_could_fail = 1, .judged = 1, .claimed = true};
  const std::string text = campaign_to_text({}, result);
  EXPECT_THAT(text, HasSubstr("  1 run, 100 events in "));
  EXPECT_THAT(text, HasSubstr("checked once, in 1 run\n"));
  causal.judged = 1234;
  causal.runs_could_fail = 2;
  EXPECT_THAT(campaign_to_text({}, result), HasSubstr("checked 1,234 times, in 2 runs\n"));
}

TEST(CampaignText, ShowsAKnownFailureAsKnownInEveryFormat) {
  CampaignOptions options;
  options.known_file = "known.txt";
  CampaignResult result;
  result.summary.runs = 10;
  result.known = {{"22e700b7", "2027-03-31", "it lags", false, 4}};
  result.summary.guarantees[static_cast<std::size_t>(Guarantee::kCausal)] = {
      .runs_judged = 6, .runs_could_fail = 6, .judged = 60, .claimed = true, .runs_known = 4};
  EXPECT_THAT(campaign_to_text(options, result),
              HasSubstr("causal               known  broke in 4 runs"));
  const auto causal =
      nlohmann::json::parse(campaign_to_json(options, result, "")).at("guarantees").at("causal");
  EXPECT_EQ(causal.at("verdict"), "known");
  EXPECT_EQ(causal.at("runs_known"), 4);
  EXPECT_THAT(campaign_to_junit(options, result, "", {}, {}),
              HasSubstr("<skipped message=\"known failure: it broke in 4 runs\""));
  const std::string page = campaign_page(options, result, "", {});
  EXPECT_THAT(page, HasSubstr("causal</th><td>known</td>"));
  EXPECT_THAT(page, HasSubstr("<code>22e700b7</code> in 4 runs, known until 2027-03-31: it lags"));
  EXPECT_THAT(campaign_to_prometheus(options, result, false),
              testing::ContainsRegex("guarantee_known_runs_total.*guarantee=\"causal\". 4"));
}

CampaignResult timed_on_threads() {
  using namespace std::chrono_literals;
  CampaignResult result;
  result.declared.execution = Execution::kThreads;
  result.elapsed = 10s;
  result.summary.runs = 3;
  result.summary.ask_faults({"delay"});
  for (int i = 1; i <= 100; ++i) {
    result.summary.latencies[static_cast<std::size_t>(TimedCall::kCommit)].add(i * 1ms);
  }
  result.summary.latencies[static_cast<std::size_t>(TimedCall::kPoll)].add(7us);
  return result;
}

TEST(CampaignText, SaysHowLongCallsTookWhereThatIsMeasured) {
  const CampaignResult result = timed_on_threads();
  const std::string text = campaign_to_text({}, result);
  EXPECT_THAT(text, HasSubstr("  write took           p50 50 ms, p99 101 ms, of 100 calls\n"
                              "  read took            p50 7.2 us, p99 7.2 us, of 1 call\n"));
  EXPECT_THAT(text, Not(HasSubstr("receive took")));
  const auto latency = nlohmann::json::parse(campaign_to_json({}, result, "")).at("latency");
  EXPECT_EQ(latency.size(), 2U);
  EXPECT_EQ(latency.at("commit").at("calls"), 100);
  EXPECT_GE(latency.at("commit").at("p50_ns"), 50'000'000);
  EXPECT_LE(latency.at("commit").at("p50_ns"), 62'500'000);
  const auto none = nlohmann::json::parse(campaign_to_json({}, {}, ""));
  EXPECT_FALSE(none.contains("latency"));
}

TEST(CampaignText, QuotesTheFirstErrorOfEachKindOfCall) {
  CampaignResult result = timed_on_threads();
  CallTally& commits = result.summary.latencies[static_cast<std::size_t>(TimedCall::kCommit)];
  CallTally more;
  more.failed = {2, "disk full"};
  commits.merge(more);
  more.failed.first = "later";
  commits.merge(more);
  EXPECT_THAT(campaign_to_text({}, result),
              HasSubstr("  write failed         4 times, the first: disk full\n  read took "));
  const auto json = nlohmann::json::parse(campaign_to_json({}, result, ""));
  EXPECT_EQ(json.at("latency").at("commit").at("failed").at("first"), "disk full");
  EXPECT_FALSE(json.at("latency").at("commit").contains("unknown"));
}

TEST(CampaignText, PutsALogBelowTheVerdict) {
  CampaignResult result;
  result.verdict.why = "the server died; the end of its log:\none\ntwo";
  EXPECT_THAT(
      campaign_to_text({}, result),
      HasSubstr(": unknown, the server died; the end of its log:\n    one\n    two\n  0 runs"));
}

TEST(CampaignPage, PlotsFaultsOverTimeAndHowLongCallsTook) {
  using namespace std::chrono_literals;
  std::vector<CampaignProgress> progress;
  for (std::uint64_t i = 1; i <= 10'000; ++i) {
    progress.push_back({.runs = i, .events = 100 * i, .faults = 2 * i, .elapsed = i * 1ms});
  }
  const std::string page = campaign_page({}, timed_on_threads(), "again", progress);
  for (const char* label :
       {"operations: 1,000,000 in 10.0 s", "runs: 10,000 in 10.0 s", "runs that broke something: 0",
        "faults that fired: 20,000 in 10.0 s", "commit: 100 calls, p50 50 ms, p99 101 ms: calls",
        "poll: 1 call, p50 7.2 us, p99 7.2 us: calls"}) {
    EXPECT_THAT(page, HasSubstr(std::string("aria-label=\"") + label));
  }
  EXPECT_LT(page.size(), 100'000U) << "not a point for each of ten thousand reports";
  // Neither where there is nothing to show.
  CampaignResult plain = timed_on_threads();
  plain.summary = {};
  const std::string without = campaign_page({}, plain, "again", progress);
  EXPECT_THAT(without, Not(HasSubstr("faults that fired")));
  EXPECT_THAT(without, Not(HasSubstr("How long calls took")));
}

}  // namespace
}  // namespace causalcheck::cli
