#include "harness/search/search.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "adapters/adapters.h"
#include "fixtures/bugs/planted_bug.h"
#include "harness/search/search_text.h"
#include "harness/search/small_first.h"
#include "harness/testing/backend_test.h"
#include "harness/workload/plan/plan_file.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

/// A store as a user might write it. `between` comes between the look of a create and its write.
class HomeMadeStore final : public ObjectStore {
 public:
  using Between = std::function<void(std::string_view key, Runtime&)>;
  HomeMadeStore(Between between, bool caches_misses)
      : between_(std::move(between)), caches_misses_(caches_misses) {}

  Result<Created> create_if_absent(std::string_view key, std::string_view content, Runtime& runtime,
                                   Time) override {
    runtime.touch(Touches::writing(key));
    if (objects_.contains(key)) return Created::kTaken;
    if (between_) between_(key, runtime);
    objects_[std::string(key)] = content;
    return Created::kCreated;
  }
  Result<std::optional<std::string>> get(std::string_view key, Runtime& runtime, Time) override {
    // The second time, and only then, a client believes what it found missing the first time.
    int& misses = misses_[{&runtime, std::string(key)}];
    const bool believes = caches_misses_ && misses == 1;
    runtime.touch(believes ? Touches::nothing() : Touches::reading(key));
    const auto found = objects_.find(key);
    if (!believes && found != objects_.end()) return std::optional(found->second);
    ++misses;
    return std::optional<std::string>();
  }
  Result<std::vector<std::string>> list(std::string_view, Runtime&, Time) override {
    return std::vector<std::string>();
  }
  Result<void> forget(std::string_view) override {
    objects_.clear();
    misses_.clear();
    return {};
  }

 private:
  const Between between_;
  const bool caches_misses_;
  std::map<std::string, std::string, std::less<>> objects_{};
  std::map<std::pair<Runtime*, std::string>, int> misses_{};
};

void lets_others_in(std::string_view key, Runtime& runtime) {
  runtime.yield(Touches::writing(key));
}

CampaignOptions on_home_made(const HomeMadeStore::Between& between, bool caches_misses = false) {
  return {.plan = {.backend = "mine", .clients = 2},
          .make_backend = backend_maker(
              [=] { return std::make_unique<HomeMadeStore>(between, caches_misses); })};
}

CampaignOptions on_named(const std::string& spec) {
  return {.plan = {.backend = spec, .clients = 2},
          .make_backend = [spec] { return make_backend(spec); }};
}

SearchResult searched(const CampaignOptions& options, const SearchScope& scope = {}) {
  return search_every_interleaving(options, scope).value();
}

Verdict verdict_of(const SearchResult& result) { return result.campaign.verdict.verdict; }

TEST(Search, FindsTheSmallestFailureAndItsPlanGivesTheSameBytes) {
  EXPECT_EQ(verdict_of(searched(on_home_made(nullptr))), Verdict::kHolds);
  const ScratchFolder folder;
  CampaignOptions options = on_home_made(lets_others_in);
  options.out = folder.path();
  const SearchResult result = searched(options);
  ASSERT_EQ(result.campaign.found.size(), 1U);
  const FoundViolation& found = result.campaign.found.front();
  EXPECT_EQ(found.command, "causalcheck fuzz mine --every-interleaving --program=w,w");
  const LoadedPlan saved = read_plan(found.folder + "/plan.json").value();
  EXPECT_TRUE(saved.as_saved());
  Runner runner(options.make_backend().value());
  EXPECT_EQ(runner.run(saved.plan).report.verdict, Verdict::kBreaks);
  EXPECT_EQ(to_jsonl(runner.history_file(saved.plan)), folder.read("mine-5/history.jsonl"));
}

TEST(Search, LetsOthersInWhereAClientSleeps) {
  const auto sleeps = [](std::string_view, Runtime& runtime) {
    runtime.sleep_until(runtime.now() + std::chrono::milliseconds(1));
  };
  EXPECT_EQ(verdict_of(searched(on_home_made(sleeps))), Verdict::kBreaks);
}

// The stale read conflicts with nothing, so no reversal puts it behind the write.
TEST(Search, FindsWhatBreaksRealTimeAlone) {
  const SearchResult result =
      searched(on_home_made(nullptr, true), {.only = parse_program("rr,w").value()});
  ASSERT_EQ(result.campaign.found.size(), 1U);
  EXPECT_EQ(result.campaign.found.front().guarantee, Guarantee::kRealTime);
}

TEST(Search, AllowsAsManySurprisesAsItIsTold) {
  const CampaignOptions options = on_home_made([](std::string_view key, Runtime& runtime) {
    if (runtime.choose(3) == 2 && runtime.choose(1000) == 999) lets_others_in(key, runtime);
  });
  const SearchResult one = searched(options, {.calls = 3});
  EXPECT_EQ(verdict_of(one), Verdict::kHolds);
  EXPECT_THAT(search_to_text(one.tally, one.campaign), HasSubstr("at most 1 per run"));
  EXPECT_EQ(verdict_of(searched(options, {.calls = 3, .surprises = 2})), Verdict::kBreaks);
}

TEST(Search, TakesFaultsAsChoices) {
  int tried = 0;
  for (const PlantedBug& bug : planted_bugs()) {
    if (bug.name != "hole" && bug.name != "fail-on-ambiguous" && bug.name != "identity-reuse")
      continue;
    ++tried;
    CampaignOptions options{.plan = {.clients = 2, .faults = bug.faults},
                            .make_backend = backend_maker(bug.make)};
    EXPECT_EQ(verdict_of(searched(options, {.calls = 3})), Verdict::kBreaks) << bug.name;
    options.make_backend = backend_maker(bug.make_twin);
    const SearchResult twin = searched(options, {.calls = 2});
    EXPECT_EQ(twin.campaign.summary.broke + twin.tally.left(), 0U) << bug.name;
  }
  EXPECT_EQ(tried, 3);
}

TEST(Search, AccusesNoSimulatedStore) {
  for (const char* spec : {"memory?reads=feed", "broadcast", "replicated", "cops", "bolt-on"}) {
    const SearchResult result = searched(on_named(spec), {.calls = 2});
    EXPECT_EQ(result.campaign.summary.broke + result.tally.left(), 0U) << spec;
    EXPECT_GT(result.tally.all.explored.behaviours, result.tally.all.programs) << spec;
  }
}

TEST(Search, GoesOnWhereItStopped) {
  const SearchResult whole = searched(on_named("memory"), {.calls = 5});
  const ScratchFolder folder;
  CampaignOptions options = on_named("memory");
  options.out = folder.path();
  options.jobs = 2;
  SearchResult part;
  std::uint64_t runs = 0;
  do {
    part = searched(options, {.calls = 5, .runs_max = 77});
    runs += part.campaign.summary.runs;
    ASSERT_EQ(verdict_of(part), part.tally.left() > 0 ? Verdict::kUnknown : Verdict::kHolds);
    ASSERT_LE(runs, whole.campaign.summary.runs);
  } while (part.tally.left() > 0);
  EXPECT_GT(part.tally.runs_before, 0U);
  EXPECT_EQ(part.tally.all.explored, whole.tally.all.explored);
  EXPECT_TRUE(folder.content().empty());
}

TEST(Search, BeginsAnewWhenItsBookmarkIsDamaged) {
  const ScratchFolder folder;
  CampaignOptions options = on_named("memory");
  options.out = folder.path();
  std::string said;
  options.on_search = [&](const std::string& text) { said += text; };
  const std::string path = searched(options, {.runs_max = 20}).tally.bookmark;
  std::filesystem::resize_file(path, std::filesystem::file_size(path) - 2);
  EXPECT_EQ(searched(options).tally.runs_before, 0U);
  EXPECT_THAT(said, testing::ContainsRegex("is damaged.*; starting over"));
}

TEST(Search, HasNoVerdictOnWhatItCannotGoThrough) {
  const auto failure_of = [](const HomeMadeStore::Between& between) {
    const SearchResult result = searched(on_home_made(between));
    EXPECT_EQ(verdict_of(result), Verdict::kUnknown);
    return result.campaign.failure.value_or(RunFailure{}).text;
  };
  int names = 0;
  EXPECT_THAT(failure_of([&](std::string_view, Runtime& runtime) {
                runtime.touch(Touches::writing(std::to_string(++names)));
              }),
              HasSubstr("made different steps"));
  EXPECT_THAT(failure_of([](std::string_view, Runtime& runtime) {
                while (true) runtime.yield();
              }),
              HasSubstr("has to sleep"));
  EXPECT_THAT(search_every_interleaving(on_named("memory?execution=threads"), {}).error().text,
              HasSubstr("on threads"));
  EXPECT_THAT(search_every_interleaving(on_named("memory"), {.kinds = "r"}).error().text,
              HasSubstr("one has to write"));
  EXPECT_THAT(
      parse_plan(R"({"format":"causalcheck-plan","version":2,"program":"w1"})").error().text,
      HasSubstr("the program needs"));
}

TEST(Search, IsATestOfAStore) {
  const ScratchFolder folder;
  const auto failures_of = [&](const HomeMadeStore::Between& between) {
    return test_backend(on_home_made(between).make_backend,
                        {.clients = 2, .out = folder.path(), .every_interleaving = SearchScope{}},
                        {"Mine.Holds", "mine"}, [](const std::string&) {})
        .failures;
  };
  EXPECT_THAT(failures_of(nullptr), testing::IsEmpty());
  EXPECT_THAT(failures_of(lets_others_in), testing::Contains(HasSubstr("CAUSALCHECK_REPLAY=")));
}

TEST(Strategies, GiveTheSameHistoryFromASavedPlanAndEachAnotherOne) {
  Runner runner(make_backend("replicated").value());
  std::set<std::vector<std::uint32_t>> seen;
  for (const StrategyKind kind :
       {StrategyKind::kUniform, StrategyKind::kStay, StrategyKind::kPartialOrder,
        StrategyKind::kSwarm, StrategyKind::kDetours, StrategyKind::kRarePaths}) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      const Plan plan{.seed = seed, .strategy = {kind, {10}}};
      ASSERT_EQ(runner.run(plan).report.verdict, Verdict::kHolds);
      EXPECT_TRUE(seen.insert(runner.consumed()).second) << to_string(kind);
      const History first = runner.history();
      ASSERT_FALSE(
          runner.run(parse_plan(plan_to_json(runner.explicit_plan(plan))).value().plan).failure);
      EXPECT_TRUE(runner.history() == first) << to_string(kind);
    }
  }
}

TEST(Strategies, ASwarmMeetsWhatABackendDrawsOnceInAMillionTimes) {
  CampaignOptions options = on_home_made([](std::string_view key, Runtime& runtime) {
    if (runtime.choose(1'000'000) == 999'999) lets_others_in(key, runtime);
  });
  options.runs = 100;
  EXPECT_EQ(run_campaign(options).verdict.verdict, Verdict::kHolds);
  options.plan.strategy = StrategyKind::kSwarm;
  const CampaignResult result = run_campaign(options);
  ASSERT_EQ(result.found.size(), 1U);
  EXPECT_THAT(result.found.front().command, HasSubstr("--strategy swarm"));
}

TEST(Strategies, RarePathsAccuseNoProtocolOfItsLossyLinks) {
  for (const char* backend :
       {"broadcast?loss=300", "replicated?loss=300", "vsync", "cops", "bolt-on"}) {
    CampaignOptions options = on_named(backend);
    options.plan.strategy = StrategyKind::kRarePaths;
    options.runs = 100;
    const CampaignResult result = run_campaign(options);
    EXPECT_EQ(result.verdict.verdict, Verdict::kHolds) << backend << ": " << result.verdict.why;
  }
}

TEST(SmallFirst, LeavesTheRunsThatWereAskedForAsTheyAre) {
  CampaignOptions options = on_named("memory");
  options.runs = 100;
  const OpenedCampaign opened = run_small_first(options);
  EXPECT_EQ(opened.campaign.summary, run_campaign(options).summary);
  EXPECT_THAT(opened.first.text(), HasSubstr("20 interleavings of small programs, then 20 plans"));
}

TEST(SmallFirst, ReportsItsProgress) {
  CampaignOptions options = on_named("memory");
  options.runs = 100;
  std::map<std::string, std::uint64_t> runs_by_stage;
  options.progress = [&](const CampaignProgress& p) { runs_by_stage[p.stage] = p.runs; };
  const OpenedCampaign opened = run_small_first(options);
  EXPECT_EQ(runs_by_stage[kSmallFirstStage], opened.first.plans);
  EXPECT_EQ(runs_by_stage[""], opened.campaign.summary.runs);
}

TEST(SmallFirst, KeepsWhatItFound) {
  // Wrong in the first backend that is made, and in no other.
  for (const OnViolation then : {OnViolation::kStop, OnViolation::kKeepGoing}) {
    CampaignOptions options{.runs = 100, .on_violation = then};
    int made = 0;
    options.make_backend = [&] {
      return on_home_made(++made == 1 ? lets_others_in : nullptr).make_backend();
    };
    const CampaignResult result = run_small_first(options).campaign;
    EXPECT_EQ(result.verdict.verdict, Verdict::kBreaks);
    ASSERT_EQ(result.found.size(), 1U);
    EXPECT_EQ(program_text(result.found.front().plan.program), "w,w");
    EXPECT_EQ(result.summary.runs > 100, then == OnViolation::kKeepGoing);
  }
}

}  // namespace
}  // namespace causalcheck
