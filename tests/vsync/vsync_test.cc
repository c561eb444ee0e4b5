// The group keeps its promises and comes to rest, whatever strikes it in the middle of a flush.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "adapters/protocols/vsync/vsync_adapter.h"
#include "adapters/protocols/vsync/vsync_backend.h"
#include "checker/explain.h"
#include "harness/campaign/campaign_summary.h"
#include "harness/faults/fault_powers.h"
#include "harness/run/run.h"
#include "harness/workload/plan/choices.h"
#include "tests/reference/reference_checker.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

struct GroupRuns {
  explicit GroupRuns(const std::string& spec, VsyncRules* rules = nullptr)
      : backend(read_vsync_settings(parse_backend_url(spec).value()).value(), rules),
        runner(backend) {
    options.backend = spec;
    options.clients = 4;
    options.topics = 2;
    options.faults = choose_faults("heavy", backend).value();
  }
  RunResult run(std::uint64_t seed) {
    RunResult result = runner.run(draw_plan(options, seed));
    EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
    return result;
  }
  VsyncBackend backend;
  Runner runner;
  PlanOptions options{};
};

struct InterruptedFlushes final : VsyncRules {
  bool starts_over(Runtime&) override {
    ++count;
    return is_mended;
  }
  bool is_mended = true;
  int count = 0;
};

TEST(Vsync, HoldsAndComesToRestUnderAllFaults) {
  for (const char* spec : {"vsync", "vsync?suspect=1&loss=300&partition=100", "vsync?delay=0"}) {
    InterruptedFlushes flushes;
    GroupRuns runs(spec, &flushes);
    int broken_without_views = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      const Report report = runs.run(seed).report;
      ASSERT_TRUE(report.verdict != Verdict::kBreaks && !report.cut_off)
          << spec << " seed " << seed << ": " << explain(report, runs.runner.history());
      History flat = runs.runner.history();
      flat.views.clear();
      if (check(flat).verdict == Verdict::kBreaks) ++broken_without_views;
    }
    EXPECT_GT(flushes.count, 0) << spec;
    EXPECT_GT(broken_without_views, 0) << spec;
  }
}

TEST(Vsync, ItsFileIsJudgedLikeItsRun) {
  GroupRuns runs("vsync?loss=100");
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const Report report = runs.run(seed).report;
    const std::string bytes = to_jsonl(runs.runner.history_file(draw_plan(runs.options, seed)));
    const HistoryFile read = parse_history(bytes).value();
    EXPECT_EQ(to_jsonl(read), bytes);
    EXPECT_EQ(check(read.history)[Guarantee::kVirtualSynchrony],
              report[Guarantee::kVirtualSynchrony]);
  }
}

TEST(Vsync, ACoordinatorThatNeverStartsOverStallsAndTheCampaignIsUnknown) {
  InterruptedFlushes flushes;
  flushes.is_mended = false;
  GroupRuns runs("vsync", &flushes);
  runs.options.events = 10;
  CampaignSummary summary;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) summary.add(runs.run(seed));
  const CampaignVerdict verdict = judge_campaign(summary, true, runs.options.clients);
  EXPECT_EQ(verdict.verdict, Verdict::kUnknown);
  EXPECT_THAT(verdict.why, HasSubstr("the group stalled"));
}

// One thing in a run that was right.
void spoil(History& history, Choices& chance) {
  const auto any = [&](auto& list) {
    return list.begin() + chance.next(static_cast<std::uint32_t>(list.size()));
  };
  const auto one = any(history.operations);
  const auto other = any(history.operations);
  switch (chance.next(6)) {
    case 0:
      if (history.views.size() > 1) history.views.erase(any(history.views));
      break;
    case 1:
      history.sent_in.clear();
      break;
    case 2:
      if (!history.sent_in.empty()) ++any(history.sent_in)->number;
      break;
    case 3:
      one->outcome = Outcome::kInfo;
      break;
    default:
      if (one->is_write() || other->start > one->start) break;
      one->message = other->message;
      one->topic = other->topic;
  }
}

TEST(Vsync, BothCheckersAgreeOnRunsThatWereSpoilt) {
  GroupRuns runs("vsync?suspect=1&loss=50");
  runs.options.events = 14;
  runs.options.clients = 3;
  Choices chance(1);
  std::map<Guarantee, int> broken;
  int stalled = 0;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    runs.run(seed);
    History history = runs.runner.history();
    if (seed % 4 == 0) history.declared.level = Level::kTotal;
    for (int times = 0; times < 5; ++times) {
      spoil(history, chance);
      const Report fast = check(history);
      const std::string told = explain(fast, history);
      const reference::ReferenceReport slow = reference::reference_check(history);
      for (const Guarantee id : all_guarantees()) {
        ASSERT_EQ(fast[id].answer, slow[id]) << to_string(id) << told << to_jsonl({history});
        if (slow[id] == Answer::kBreaks) ++broken[id];
      }
      ASSERT_EQ(fast.verdict, slow.verdict) << told << to_jsonl({history});
      if (fast.cut_off) ++stalled;
    }
  }
  for (const auto id : {Guarantee::kVirtualSynchrony, Guarantee::kCausal, Guarantee::kDelivery}) {
    EXPECT_GT(broken[id], 10) << to_string(id);
  }
  EXPECT_GT(stalled, 10);
}

}  // namespace
}  // namespace causalcheck
