// The regression corpus: plans that failed are kept, run again, and told apart by what became of
// them.
#include "harness/campaign/corpus.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/stores/memory/memory_adapter.h"
#include "fixtures/bugs/log_server.h"
#include "fixtures/bugs/stale_follower.h"
#include "harness/campaign/replay/recorded.h"
#include "harness/campaign/same_backend.h"
#include "harness/store/reports_crashes.h"
#include "harness/support/files/files.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/workload/plan/plan_file.h"
#include "tests/threaded_log.h"
#include "tests/untimed_shrink.h"

namespace causalcheck {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
namespace fs = std::filesystem;

std::string replaced(std::string text, std::string_view what, std::string_view with) {
  const std::size_t at = text.find(what);
  EXPECT_NE(at, std::string::npos) << what;
  return at == std::string::npos ? text : text.replace(at, what.size(), with);
}

class CorpusTest : public testing::Test {
 protected:
  static CampaignOptions options() {
    CampaignOptions options;
    options.plan.backend = "log";
    options.make_backend = []() -> Result<std::unique_ptr<Backend>> {
      return std::unique_ptr<Backend>(std::make_unique<StaleFollower>());
    };
    options.runs = 40;
    options.shrink = untimed_shrink();
    return options;
  }
  // The same log, repaired.
  static CampaignOptions repaired() {
    CampaignOptions options = CorpusTest::options();
    options.make_backend = [] { return make_memory_backend(BackendUrl{"memory", "", {}}); };
    return options;
  }
  [[nodiscard]] std::string folder() const { return root_.path() + "/corpus"; }

  // Makes a campaign, saves what it found, and answers where.
  std::string save_one() {
    const CampaignOptions all = options();
    const auto saved = save_to_corpus(folder(), all, run_campaign(all), {});
    EXPECT_TRUE(saved.has_value() && saved->size() == 1);
    return saved->at(0);
  }

  TemporaryFolder root_ = TemporaryFolder::make("corpus-test").value();
};

TEST_F(CorpusTest, AFolderThatIsNotThereHasNoEntries) {
  const auto result = replay_corpus(folder(), options());
  ASSERT_TRUE(result.has_value());
  EXPECT_THAT(result->replays, IsEmpty());
  EXPECT_EQ(result->verdict(), Verdict::kHolds);
  EXPECT_FALSE(fs::exists(folder()));
}

TEST_F(CorpusTest, AFileInItsPlaceIsRefused) {
  std::ofstream(folder()) << "no folder";
  const auto result = replay_corpus(folder(), options());
  ASSERT_FALSE(result.has_value());
  EXPECT_THAT(result.error().text, HasSubstr(folder()));
}

TEST_F(CorpusTest, WhatWasFoundIsSavedShrunkAndFailsStill) {
  const std::string path = save_one();
  const auto entry = parse_corpus_entry(*read_file(path));
  ASSERT_TRUE(entry.has_value()) << entry.error().text;
  EXPECT_EQ(corpus_entry_to_json(*entry), *read_file(path));
  EXPECT_LE(entry->plan.events, 8U);
  EXPECT_THAT(path, EndsWith("/" + corpus_entry_name(*entry)));
  const auto result = replay_corpus(folder(), options());
  ASSERT_TRUE(result.has_value());
  ASSERT_THAT(result->replays, SizeIs(1));
  EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kFailsStill);
  EXPECT_EQ(result->replays[0].text, entry->sentence);
  EXPECT_EQ(result->verdict(), Verdict::kBreaks);
}

TEST_F(CorpusTest, AClassThatFailsStillIsNotSavedAgain) {
  save_one();
  CampaignOptions other = options();
  other.first_seed = 1000;
  const auto before = replay_corpus(folder(), other);
  ASSERT_TRUE(before.has_value());
  const CampaignResult again = run_campaign(other);
  ASSERT_FALSE(again.found.empty());
  EXPECT_THAT(*save_to_corpus(folder(), other, again, *before), IsEmpty());
}

TEST_F(CorpusTest, WhatDoesNotFailAnyMoreIsNotSeenAndKept) {
  const std::string path = save_one();
  const auto result = replay_corpus(folder(), repaired());
  ASSERT_TRUE(result.has_value());
  ASSERT_THAT(result->replays, SizeIs(1));
  EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kNotSeen);
  EXPECT_EQ(result->verdict(), Verdict::kHolds);
  EXPECT_TRUE(fs::exists(path));
}

// A log that does not lag, and a machine that goes down in every run.
class Dying final : public LogServer, public ReportsCrashes {
 public:
  Dying() : LogServer(Form::kTwin) {}
  [[nodiscard]] std::optional<std::string> went_down() const override { return "out of memory"; }
};

TEST_F(CorpusTest, WhatHasNoVerdictIsNotReplayed) {
  save_one();
  CampaignOptions dying = options();
  dying.make_backend = []() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<Dying>());
  };
  const auto result = replay_corpus(folder(), dying);
  ASSERT_TRUE(result.has_value());
  ASSERT_THAT(result->replays, SizeIs(1));
  EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kNotReplayed);
  EXPECT_THAT(result->replays[0].text, HasSubstr("out of memory"));
  EXPECT_EQ(result->verdict(), Verdict::kUnknown);
}

// Loses what is there in one of `every` runs.
class Forgetful final : public Backend {
 public:
  Forgetful(std::uint32_t& runs, std::uint32_t every) : runs_(runs), every_(every) {}
  [[nodiscard]] BackendDeclaration declare() const override { return log_.declare(); }
  [[nodiscard]] Result<void> reset(const RunInfo& run) override {
    ++runs_;
    return log_.reset(run);
  }
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override {
    return log_.open(client, runtime, resume);
  }
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override {
    if (runs_ % every_ == 0) return std::vector<Entry>();
    return log_.drain(topic, node, runtime);
  }

 private:
  std::uint32_t& runs_;
  const std::uint32_t every_;
  ThreadedLog log_;
};

CampaignOptions forgetful_options(std::uint32_t& runs, std::uint32_t every) {
  CampaignOptions options;
  options.plan.backend = "log";
  options.plan.events = 10;
  options.shrink = untimed_shrink();
  options.shrink->runs_max = 50;
  options.make_backend = [&runs, every]() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<Forgetful>(runs, every));
  };
  return options;
}

TEST_F(CorpusTest, OnThreadsAPlanGetsSeveralChancesToFail) {
  std::uint32_t runs = 2;  // so that the first one loses
  CampaignOptions forgetful = forgetful_options(runs, 3);
  forgetful.shrink.reset();
  const CampaignResult found = run_campaign(forgetful);
  ASSERT_EQ(found.found.size(), 1U) << found.verdict.why;
  ASSERT_TRUE(save_to_corpus(folder(), forgetful, found, {}).has_value());

  runs = 0;
  const auto again = replay_corpus(folder(), forgetful);
  ASSERT_TRUE(again.has_value());
  ASSERT_THAT(again->replays, SizeIs(1));
  EXPECT_EQ(again->replays[0].outcome, CorpusOutcome::kFailsStill) << again->replays[0].text;
  EXPECT_EQ(runs, 3U) << "no more than it takes";

  CampaignOptions sound = forgetful;
  sound.make_backend = []() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<ThreadedLog>());
  };
  const auto mended = replay_corpus(folder(), sound);
  ASSERT_TRUE(mended.has_value());
  EXPECT_EQ(mended->replays[0].outcome, CorpusOutcome::kNotSeen);
  EXPECT_THAT(mended->replays[0].text, HasSubstr("did not fail in 10 runs"));
}

TEST_F(CorpusTest, OnThreadsTheShrunkRunIsSavedWithItsCalls) {
  std::uint32_t runs = 0;
  const CampaignOptions forgetful = forgetful_options(runs, 1);
  const CampaignResult found = run_campaign(forgetful);
  ASSERT_EQ(found.found.size(), 1U) << found.verdict.why;
  const auto saved = save_to_corpus(folder(), forgetful, found, {});
  ASSERT_TRUE(saved.has_value());
  const std::string text = *read_file(saved->at(0));
  const auto entry = parse_corpus_entry(text);
  ASSERT_TRUE(entry.has_value()) << entry.error().text;
  EXPECT_FALSE(entry->plan.script.empty());
  EXPECT_EQ(entry->plan.script, found.found[0].plan.script);
  EXPECT_EQ(corpus_entry_to_json(*entry), text);
  EXPECT_EQ(replay_corpus(folder(), forgetful)->count(CorpusOutcome::kFailsStill), 1U);
}

// A script says itself how many tries it needs.
TEST_F(CorpusTest, AScriptThatFailsOnlySometimesIsSavedAndFailsStill) {
  std::uint32_t runs = 2;
  const CampaignOptions forgetful = forgetful_options(runs, 3);
  const CampaignResult result = run_campaign(forgetful);
  ASSERT_EQ(result.found.size(), 1U) << result.verdict.why;
  const FoundViolation& found = result.found[0];
  ASSERT_FALSE(found.shrunk_explanation.empty());
  ASSERT_TRUE(found.shrunk_comes_first());
  EXPECT_LT(found.shrunk_replays.fails, found.shrunk_replays.tries);
  const auto saved = save_to_corpus(folder(), forgetful, result, {});
  const auto entry = parse_corpus_entry(*read_file(saved->at(0)));
  ASSERT_TRUE(entry.has_value()) << entry.error().text;
  EXPECT_EQ(entry->plan.script, found.plan.script);
  EXPECT_EQ(replay_corpus(folder(), forgetful)->count(CorpusOutcome::kFailsStill), 1U);
}

TEST_F(CorpusTest, AnotherClassThanTheSavedOneFailsOtherwise) {
  const std::string path = save_one();
  const auto entry = parse_corpus_entry(*read_file(path));
  const std::string renamed = replaced(*read_file(path), entry->fingerprint, "00000000");
  std::ofstream(path) << renamed;
  const auto result = replay_corpus(folder(), options());
  ASSERT_TRUE(result.has_value());
  EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kFailsOtherwise);
  EXPECT_EQ(result->verdict(), Verdict::kBreaks);
}

TEST_F(CorpusTest, IsJudgedAsItWasWhenItFailed) {
  const std::string path = save_one();
  CampaignOptions lenient = options();
  lenient.settings.level = Level::kFifo;
  lenient.settings.claims.emplace();
  const auto result = replay_corpus(folder(), lenient);
  ASSERT_TRUE(result.has_value());
  EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kFailsStill);
}

TEST_F(CorpusTest, OtherBackendsArePassedOverAndCounted) {
  save_one();
  CampaignOptions other = options();
  other.plan.backend = "another";
  const auto result = replay_corpus(folder(), other);
  ASSERT_TRUE(result.has_value());
  EXPECT_THAT(result->replays, IsEmpty());
  EXPECT_EQ(result->of_other_backends, 1U);
  ASSERT_THAT(result->skipped, SizeIs(1));
  EXPECT_EQ(result->skipped[0].backend, "log");
}

TEST(SameBackend, WhereverTheInterpreterIsAndWhateverItsVersion) {
  for (const char* other :
       {"exec:python a.py", "exec:/home/me/.venv/bin/python3.12 a.py", "exec:python3.13t ./a.py",
        "exec:'/my env/bin/python' 'a.py'", "exec:my\\ env/bin/pypy3  a.py"}) {
    EXPECT_TRUE(is_same_backend("exec:python3 a.py", other)) << other;
  }
  for (const char* other : {"exec:nodejs a.js", "exec:/opt/node-v20/bin/node a.js",
                            "exec:node-22 a.js", "exec:\"$HOME/bin/node18\" a.js"}) {
    EXPECT_TRUE(is_same_backend("exec:node a.js", other)) << other;
  }
  for (const std::string before : {"exec:A=/b ", "exec:env A=1 ", "exec:cd b && ",
                                   "exec:cd b; exec ", "exec:uv run ", "sync:"}) {
    EXPECT_TRUE(is_same_backend(before + "python3 a.py", before + "/v/bin/python a.py")) << before;
  }
}

TEST(SameBackend, NotWithAnotherProgramOrOtherArguments) {
  const std::pair<const char*, const char*> pairs[] = {
      {"exec:python3 a.py", "exec:python3 b.py"},
      {"exec:python3 a.py", "exec:python3 a.py --cache"},
      {"exec:python3 a", "exec:node a"},
      {"exec:python3 a.py", "sync:python3 a.py"},
      {"exec:python3 a.py 'x y'", "exec:python3 a.py x y"},
      {"exec:python3 a.py /data/node1", "exec:python3 a.py /data/node2"},
      {"exec:A=/x/python3 ./store", "exec:A=/y/python3 ./store"},
      {"exec:old/store", "exec:new/store"},
      {"exec:node_store", "exec:node"},
      {"redis?replicas=2", "redis"}};
  for (const auto& [one, other] : pairs) EXPECT_FALSE(is_same_backend(one, other)) << other;
}

TEST_F(CorpusTest, AnEntryKeepsTheClaimAndTheScopeThatItsPlanAdded) {
  CampaignResult result{.found = {FoundViolation{}, FoundViolation{}}};
  result.found[0].plan.converges = result.found[0].plan.topics_apart = true;
  const std::vector<CorpusEntry> entries = corpus_entries(options(), result, {});
  const SettingsOverride added = recorded_in(entries.at(0)).checked_alike({}).settings;
  EXPECT_TRUE(added.claims->contains(Guarantee::kConvergence));
  EXPECT_EQ(added.scope, Scope::kTopic);
  const SettingsOverride plain = recorded_in(entries.at(1)).checked_alike({}).settings;
  EXPECT_FALSE(plain.claims->contains(Guarantee::kConvergence));
  EXPECT_EQ(plain.scope, Scope::kAll);

  // Earlier versions saved a violation of convergence without that claim.
  CorpusEntry earlier = entries.at(1);
  earlier.fingerprint =
      fingerprint({.guarantee = Guarantee::kConvergence, .reason = Reason::kReplicasDiffer});
  EXPECT_TRUE(
      recorded_in(earlier).checked_alike({}).settings.claims->contains(Guarantee::kConvergence));
}

TEST_F(CorpusTest, OtherBackendsArePassedOverWhateverElseIsWrongWithTheirPlans) {
  const std::string path = save_one();
  const std::string old = replaced(*read_file(path), "\"seed\": ", "\"seed\": 1");
  std::ofstream(path) << replaced(old, "\"backend\": \"log\"", "\"backend\": \"another\"");
  const auto result = replay_corpus(folder(), options());
  ASSERT_TRUE(result.has_value());
  EXPECT_THAT(result->replays, IsEmpty());
  EXPECT_EQ(result->of_other_backends, 1U);
}

TEST_F(CorpusTest, WhoseFaultsHitNothingIsNotReplayed) {
  const std::string path = save_one();
  CorpusEntry entry = *parse_corpus_entry(*read_file(path));
  entry.plan.faults = {"drop-answer"};
  entry.plan.choices.emplace();  // of which none strikes, and none makes the follower lag
  std::ofstream(path) << corpus_entry_to_json(entry);
  const auto result = replay_corpus(folder(), repaired());
  ASSERT_TRUE(result.has_value());
  ASSERT_THAT(result->replays, SizeIs(1));
  EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kNotReplayed);
  EXPECT_THAT(result->replays[0].text, HasSubstr("none of its faults hit an operation"));
}

TEST_F(CorpusTest, WhatCannotBeReplayedIsSaidWithItsReason) {
  const std::string good = *read_file(save_one());
  const auto reason = [&](const std::string& text) {
    const std::string path = folder() + "/changed.json";
    std::ofstream(path) << text;
    const auto result = replay_corpus(folder(), options());
    EXPECT_TRUE(result.has_value());
    EXPECT_EQ(result->replays[0].path, path);
    EXPECT_EQ(result->replays[0].outcome, CorpusOutcome::kNotReplayed);
    EXPECT_EQ(result->count(CorpusOutcome::kNotReplayed), 1U);
    return result->replays[0].text;
  };
  EXPECT_THAT(reason("not JSON"), HasSubstr("one JSON object"));
  EXPECT_THAT(reason("[]"), HasSubstr("one JSON object"));
  EXPECT_THAT(reason("{}"), HasSubstr(R"("format" must be "causalcheck-corpus", and is missing)"));
  EXPECT_THAT(reason(replaced(good, "causalcheck-corpus", "other")), HasSubstr("\"other\""));
  EXPECT_THAT(reason(replaced(good, "\"version\": 1", "\"version\": 2")),
              HasSubstr(R"("version" must be 1, the only one this program reads, found 2)"));
  EXPECT_THAT(reason(replaced(good, "\"class\"", "\"klass\"")),
              HasSubstr(R"("class" must be a string, and is missing)"));
  EXPECT_THAT(reason(replaced(good, "\"sentence\"", "\"x\": 1,\n\"sentence\"")),
              HasSubstr(R"("x" has no meaning here)"));
  EXPECT_THAT(reason(replaced(good, "\"total\"", "\"most\"")), HasSubstr("\"most\""));
  EXPECT_THAT(reason(replaced(good, "\"clients\": ", "\"clients\": 1")), HasSubstr("its plan"));
  EXPECT_THAT(reason(replaced(good, "\"hash\"", "\"hush\"")), HasSubstr("its plan"));
}

TEST_F(CorpusTest, APlanWithoutItsHashIsNotTheOneThatWasSaved) {
  const std::string path = save_one();
  std::string text = *read_file(path);
  const std::size_t at = text.find("\"hash\"");
  const std::size_t end = text.find('\n', at);
  text.erase(at, end - at);
  EXPECT_THAT(parse_corpus_entry(text).error().text, HasSubstr("says \"\""));
}

}  // namespace
}  // namespace causalcheck
