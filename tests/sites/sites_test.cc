// Both causal stores keep their promises while their sites die, stop and are cut off. Their runs
// are judged twice: as every run is, and as a history of keys, where the newest write has to win.
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "adapters/adapters.h"
#include "checker/keys/judge.h"
#include "harness/run/run.h"
#include "harness/workload/plan/plan.h"
#include "tests/adapters/troubled_store.h"
#include "tests/plain_runtime.h"
#include "tests/sites/keyed_run.h"

namespace causalcheck {
namespace {

// When all is quiet every site shows the same.
void expect_convergence(const History& history) {
  std::map<TopicId, std::set<MessageId>> found;
  for (const Operation& o : history.operations) {
    if (o.is_drain()) found[o.topic].insert(o.message);
  }
  for (const auto& [topic, messages] : found) EXPECT_EQ(messages.size(), 1U) << "topic " << topic;
}

class CausalStoreTest : public testing::TestWithParam<const char*> {};

TEST_P(CausalStoreTest, IsCausalWhateverHappensToItsSites) {
  const std::string spec = GetParam();
  TroubledStore store(spec);
  Runner runner(store);
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    PlanOptions options;
    options.backend = spec;
    options.topics = 1 + static_cast<std::uint32_t>(seed % 3);
    const RunResult result = runner.run(draw_plan(options, seed));
    ASSERT_FALSE(result.failure.has_value()) << spec << " seed " << seed << result.failure->text;
    ASSERT_EQ(result.report.verdict, Verdict::kHolds) << spec << " seed " << seed;
    expect_convergence(runner.history());
    ASSERT_FALSE(HasFailure()) << spec << " seed " << seed;
    const keys::Verdicts verdicts = keys::judge(keyed_run(runner.history()));
    for (const auto id : {keys::Guarantee::kCausal, keys::Guarantee::kCausalConvergence}) {
      ASSERT_EQ(verdicts[id].answer, keys::Answer::kHolds)
          << spec << " seed " << seed << " " << to_string(id);
    }
  }
  EXPECT_GT(store.strikes(), 0U);
}

INSTANTIATE_TEST_SUITE_P(All, CausalStoreTest,
                         testing::Values("cops", "cops?sites=5&nodes=1&delay=0..300&local=0",
                                         "cops?sites=2&nodes=3&loss=300&partition=100", "bolt-on",
                                         "bolt-on?sites=5&look=0&delay=0..300",
                                         "bolt-on?sites=2&look=200&loss=300"));

class SiteSettingsTest : public testing::TestWithParam<const char*> {};

TEST_P(SiteSettingsTest, RefusesAStrangersTokenAndSite) {
  const auto backend = make_backend(GetParam()).value();
  ASSERT_FALSE(backend->reset({"run", {"x"}}).has_error());
  PlainRuntime runtime;
  const Result<void> answers[] = {
      dynamic_cast<Crashable&>(*backend).crash_and_restart("d3", runtime),
      dynamic_cast<Pausable&>(*backend).pause("0"),
      dynamic_cast<Partitionable&>(*backend).cut(""),
      dynamic_cast<Laggable&>(*backend).slow("n0", Time{1}),
  };
  for (const Result<void>& done : answers) {
    ASSERT_TRUE(done.has_error());
    EXPECT_EQ(done.error().code, ErrorCode::kRejected);
  }
  const auto session = backend->open({1, "B", 1}, runtime, nullptr);
  ASSERT_TRUE(session.has_value());
  const ResumeToken of_b = (*session)->close().value();
  EXPECT_TRUE(backend->open({0, "A", 1}, runtime, &of_b).has_error());
  EXPECT_TRUE(backend->open({1, "B", 1}, runtime, &of_b).has_value());
}

TEST_P(SiteSettingsTest, SaysWhatIsWrongWithItsSettings) {
  const std::string name = GetParam();
  for (const char* const wrong : {":here", "?sites=0", "?delay=9..1", "?loss=301", "?keeps=log"}) {
    const auto made = make_backend(name + wrong);
    ASSERT_TRUE(made.has_error()) << wrong;
    EXPECT_EQ(made.error().code, ErrorCode::kRejected) << wrong;
  }
}

INSTANTIATE_TEST_SUITE_P(All, SiteSettingsTest, testing::Values("cops", "bolt-on"));

}  // namespace
}  // namespace causalcheck
