// Whole runs and campaigns of backends on threads.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "adapters/adapters.h"
#include "checker/explain.h"
#include "harness/campaign/campaign.h"
#include "harness/faults/fault_powers.h"
#include "harness/formats/history/history_file.h"
#include "harness/run/run.h"
#include "harness/shrink/scripts/script_edits.h"
#include "harness/shrink/scripts/script_shrinker.h"
#include "harness/support/files/temporary_folder.h"
#include "tests/threaded_log.h"
#include "tests/toy_registers.h"
#include "tests/untimed_shrink.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;

Plan threads_plan(std::uint64_t seed, PlanOptions options = {}) { return draw_plan(options, seed); }

CampaignOptions options_of(std::uint64_t runs, std::function<void(ThreadedLog&)> prepare = {}) {
  CampaignOptions options;
  options.plan.backend = "threaded";
  options.runs = runs;
  options.make_backend = [prepare]() -> Result<std::unique_ptr<Backend>> {
    auto log = std::make_unique<ThreadedLog>();
    if (prepare) prepare(*log);
    return std::unique_ptr<Backend>(std::move(log));
  };
  return options;
}

// Each position is taken once, a client's calls and returns alternate as they should, and nothing
// that was begun under the scheduler's lock is missing.
void expect_exact(const History& history) {
  std::map<Position, int> taken;
  for (const Operation& operation : history.operations) {
    if (operation.is_drain()) continue;
    ++taken[operation.start];
    if (operation.end == kNever) continue;
    ++taken[operation.end];
    EXPECT_LT(operation.start, operation.end);
  }
  for (const auto& [position, times] : taken) EXPECT_EQ(times, 1) << "position " << position;
}

TEST(RunsOnThreads, RecordExactlyAndHold) {
  ThreadedLog log;
  Runner runner(log);
  std::uint64_t overlaps = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const RunResult result = runner.run(threads_plan(seed));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    ASSERT_NE(result.report.verdict, Verdict::kBreaks) << "seed " << seed;
    EXPECT_FALSE(result.report.contaminated);
    EXPECT_EQ(result.report, check(runner.history()));
    expect_exact(runner.history());
    overlaps += result.report.counts.overlaps;
  }
  EXPECT_GT(overlaps, 100U) << "clients really are at work at once";
}

// A server of which only one thing at a time can be asked, and which takes a while for it.
struct TouchyLog final : ThreadedLog, Crashable, Pausable {
  std::atomic<bool> busy = false;
  std::chrono::milliseconds takes{5};

  Result<void> act() {
    if (busy.exchange(true)) return Error(ErrorCode::kUnavailable, "two faults at once");
    std::this_thread::sleep_for(takes);
    busy = false;
    return {};
  }
  [[nodiscard]] Result<void> crash_and_restart(std::string_view, Runtime&) override {
    return act();
  }
  [[nodiscard]] Result<void> pause(std::string_view) override { return act(); }
  [[nodiscard]] Result<void> resume(std::string_view) override { return act(); }
};

TEST(RunsOnThreads, StrikeANodeWithOneFaultAtATime) {
  CampaignOptions options = options_of(20);
  options.make_backend = []() -> Result<std::unique_ptr<Backend>> {
    return std::unique_ptr<Backend>(std::make_unique<TouchyLog>());
  };
  options.plan.faults = {"crash", "pause"};
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
}

TEST(RunsOnThreads, HaveTimeForServersThatRestartSlowly) {
  CampaignOptions options = options_of(3);
  options.make_backend = []() -> Result<std::unique_ptr<Backend>> {
    auto log = std::make_unique<TouchyLog>();
    log->takes = 2400ms;  // longer than a call may take, and than a run
    return std::unique_ptr<Backend>(std::move(log));
  };
  options.plan.faults = {"crash"};
  options.plan.events = 20;
  options.run_limit = 4s;
  options.times.emplace(CascadeTimes::for_threads());
  options.times->call_deadline = 1s;
  options.stuck_after = 500ms;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  EXPECT_FALSE(result.overdue) << result.verdict.why;
  EXPECT_EQ(result.summary.runs, 3U);
  EXPECT_EQ(result.summary.cut_off, 0U) << result.verdict.why;
  EXPECT_GT(result.summary[FaultKind::kCrash].fired, 0U);
}

TEST(RunsOnThreads, GoOnAfterOneThatTookTooLong) {
  const auto slow = std::make_shared<std::atomic<bool>>(false);
  CampaignOptions options = options_of(5, [slow](ThreadedLog& log) {
    log.before_commit = [slow](std::uint64_t number) {
      if (number == 3 && slow->exchange(false)) std::this_thread::sleep_for(4s);
    };
  });
  options.first_seed = 11;
  options.before_run = [slow](std::uint64_t seed) { *slow = seed == 12; };
  options.run_limit = 6s;  // half of it for the clients
  options.plan.events = 40;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  EXPECT_EQ(result.summary.runs, 5U);
  EXPECT_EQ(result.summary.cut_off, 1U);
  EXPECT_EQ(result.verdict.verdict, Verdict::kUnknown);
  EXPECT_NE(
      result.verdict.why.find("1 of 5 runs could not be checked: seed 12: the run did not end"),
      std::string::npos)
      << result.verdict.why;
}

TEST(RunsOnThreads, EndWhereEachTakesTooLong) {
  CampaignOptions options = options_of(50, [](ThreadedLog& log) {
    log.before_commit = [](std::uint64_t) { std::this_thread::sleep_for(700ms); };
  });
  options.run_limit = 1s;
  options.plan.events = 30;
  const CampaignResult result = run_campaign(options);
  EXPECT_TRUE(result.overdue);
  EXPECT_EQ(result.summary.runs, 2U) << "the third one ended it";
}

TEST(RunsOnThreads, HoldOnTheMemoryStoreWithAThousandSeeds) {
  for (const char* spec : {"memory?execution=threads", "memory?execution=threads&reads=feed"}) {
    CampaignOptions options;
    options.plan.backend = spec;
    options.plan.topics = 2;
    options.plan.pipeline = 3;
    options.plan.events = 40;
    options.make_backend = [spec] { return make_backend(spec); };
    options.runs = std::string_view(spec).find("feed") == std::string_view::npos ? 1000 : 30;
    const CampaignResult result = run_campaign(options);
    EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
    EXPECT_EQ(result.verdict.verdict, Verdict::kHolds) << spec << ": " << result.verdict.why;
    EXPECT_EQ(result.summary.compared, 0U) << "nobody asks threads for the same bytes twice";
  }
}

TEST(RunsOnThreads, SayHowLongCallsTook) {
  ThreadedLog log;
  log.before_commit = [](std::uint64_t) { std::this_thread::sleep_for(1ms); };
  Runner runner(log);
  const RunResult result = runner.run(threads_plan(1));
  const auto& [commits, polls, receives] = result.latencies;
  EXPECT_EQ(commits.calls(), result.report.counts.publishes);
  EXPECT_GE(commits.quantile(0), 1ms);
  EXPECT_GE(polls.calls(), result.report.counts.observes);
  EXPECT_EQ(receives.calls(), 0U);
  // Of each run its own.
  const RunResult second = runner.run(threads_plan(2));
  EXPECT_EQ(second.latencies[0].calls(), second.report.counts.publishes);
  // The virtual clock says nothing.
  const auto memory = make_backend("memory").value();
  Runner virtual_runner(*memory);
  EXPECT_EQ(virtual_runner.run(threads_plan(1)).latencies, Latencies{});
}

TEST(RunsOnThreads, FindAPlantedRaceAndShrinkIt) {
  const TemporaryFolder out = TemporaryFolder::make("threads").value();
  CampaignOptions options = options_of(500, [](ThreadedLog& log) { log.racy = true; });
  options.out = out.path();
  options.plan.workload.emplace();  // every client writes
  options.plan.events = 20;
  options.shrink = untimed_shrink();
  options.shrink->runs_max = 20;
  const CampaignResult result = run_campaign(options);
  ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
  ASSERT_EQ(result.verdict.verdict, Verdict::kBreaks) << result.verdict.why;
  ASSERT_FALSE(result.found.empty());
  const FoundViolation& found = result.found.front();
  EXPECT_EQ(found.guarantee, Guarantee::kNoLostWrites) << found.sentence;
  ASSERT_FALSE(found.folder.empty());
  EXPECT_TRUE(std::filesystem::exists(found.folder + "/history.jsonl"));
  for (const std::string& problem : result.problems) {
    EXPECT_NE(problem.find("was not shrunk"), std::string::npos) << problem;
  }
  if (found.shrunk_replays.tries > 0) {
    EXPECT_GT(found.shrunk_replays.tries, 1U) << "one try says little on threads";
    EXPECT_LE(found.shrunk_events, found.events);
  }
}

TEST(RunsOnThreads, DrawTheSameForAClientWhateverTheOthersDo) {
  // One client alone is not raced by anybody, nor by its own reads when it only writes: the same
  // seed gives it the same publishes.
  PlanOptions options;
  options.clients = 1;
  options.topics = 3;
  options.workload.emplace();
  options.workload->delete_permille = 300;
  options.workload->only_write = 1;
  std::vector<std::string> first;
  for (int round = 0; round < 2; ++round) {
    ThreadedLog log;
    Runner runner(log);
    ASSERT_FALSE(runner.run(threads_plan(5, options)).failure.has_value());
    std::vector<std::string> publishes;
    for (const Operation& operation : runner.history().operations) {
      if (!operation.is_write()) continue;
      publishes.push_back(std::to_string(operation.topic) + (operation.is_delete ? "d" : "w"));
    }
    const std::size_t common = std::min<std::size_t>(10, publishes.size());
    publishes.resize(common);
    if (round == 0) {
      first = publishes;
    } else {
      EXPECT_EQ(publishes, first);
    }
  }
}

TEST(RunsOnThreads, EndUnknownWhenAClientNeverComesBack) {
  const auto released = std::make_shared<std::atomic<bool>>(false);
  CampaignOptions options = options_of(50, [released](ThreadedLog& log) {
    log.before_commit = [released](std::uint64_t number) {
      while (number == 20 && !*released) std::this_thread::sleep_for(1ms);
    };
  });
  options.times.emplace(CascadeTimes::for_threads());
  options.times->call_deadline = 500ms;  // the others come back in time
  options.stuck_after = 500ms;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value());
  EXPECT_TRUE(result.overdue);
  EXPECT_EQ(result.verdict.verdict, Verdict::kUnknown);
  EXPECT_NE(result.verdict.why.find("is stuck in a write on t0"), std::string::npos)
      << result.verdict.why;
  *released = true;
  std::this_thread::sleep_for(20ms);
}

TEST(RunsOnThreads, TellAnAdapterThatThrows) {
  ThreadedLog log;
  log.before_commit = [](std::uint64_t number) {
    if (number == 7) throw std::runtime_error("out of luck");
  };
  Runner runner(log);
  const RunResult result = runner.run(threads_plan(1));
  ASSERT_TRUE(result.failure.has_value());
  EXPECT_EQ(result.failure->kind, RunFailure::Kind::kMisuse);
  EXPECT_NE(result.failure->text.find("out of luck"), std::string::npos);
  log.before_commit = nullptr;
  EXPECT_FALSE(runner.run(threads_plan(1)).failure.has_value());
}

TEST(RunsOnThreads, TakeEveryWorkload) {
  PlanOptions options;
  options.clients = 5;
  options.topics = 2;
  options.workload.emplace();
  options.workload->offline_permille = 100;
  options.workload->restart_permille = 100;
  options.workload->leave_permille = 30;
  options.workload->only_read = 1;
  options.workload->only_write = 1;
  options.workload->join_late = 1;
  for (const bool pipelined : {false, true}) {
    options.pipeline = pipelined ? 4 : 1;
    auto backend = make_backend("memory?execution=threads");
    Runner runner(**backend);
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      const RunResult result = runner.run(threads_plan(seed, options));
      ASSERT_FALSE(result.failure.has_value()) << "seed " << seed << ": " << result.failure->text;
      ASSERT_NE(result.report.verdict, Verdict::kBreaks)
          << "seed " << seed << '\n'
          << explain(result.report, runner.history());
      expect_exact(runner.history());
    }
  }
}

// Every fault that the backend can undergo, and nothing may be held against it.
TEST(FaultsOnThreads, StrikeAndAreSeenThrough) {
  PlanOptions options;
  options.events = 60;
  options.topics = 2;
  FaultCounts counts{};
  for (const char* spec : {"memory?execution=threads", "memory?execution=threads&reads=feed"}) {
    auto backend = make_backend(spec);
    options.faults = {"crash",  "delay",        "drop-answer",    "drop-request", "duplicate",
                      "flip",   "late-request", "offline",        "partition",    "pause",
                      "refuse", "reset",        "restart-client", "skew",         "truncate"};
    std::erase_if(options.faults, [&](const std::string& name) {
      return !lacks_for(*parse_fault_kind(name), powers_of(**backend)).empty();
    });
    EXPECT_GT(options.faults.size(), 8U);
    Runner runner(**backend);
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
      const RunResult result = runner.run(threads_plan(seed, options));
      ASSERT_FALSE(result.failure.has_value()) << "seed " << seed << ": " << result.failure->text;
      ASSERT_NE(result.report.verdict, Verdict::kBreaks)
          << spec << ", seed " << seed << '\n'
          << explain(result.report, runner.history());
      for (std::size_t i = 0; i < kFaultKindCount; ++i) counts[i].fired += result.faults[i].fired;
    }
  }
  std::uint64_t fired = 0;
  for (const auto& count : counts) fired += count.fired;
  EXPECT_GT(fired, 100U);
}

// The class of the first thing that broke; empty when nothing did.
std::string broken_class(const Report& report) {
  const Violation* broken = first_broken(report);
  return broken == nullptr ? std::string() : fingerprint(*broken);
}

bool is_same_call(const Operation& a, const Operation& b) {
  return a.client == b.client && a.topic == b.topic && a.is_write() == b.is_write() &&
         a.start == b.start && a.end == b.end;
}

TEST(ReplayOnThreads, MakesTheRecordedCallsInTheRecordedOrder) {
  PlanOptions options;
  options.topics = 2;
  options.events = 40;
  options.workload.emplace();
  options.workload->restart_permille = 50;
  options.workload->delete_permille = 100;
  for (const char* spec : {"memory?execution=threads", "memory?execution=threads&reads=feed"}) {
    auto backend = make_backend(spec);
    Runner runner(**backend);
    // A feed's receives wait for whatever comes, so their answers depend on far more than the
    // order.
    const bool feed = backend->get()->declare().promises.reads == Reads::kFeed;
    bool kept_order = false;  // a replay gives up its order only after a stall of 100 ms
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      const Plan plan = threads_plan(seed, options);
      ASSERT_FALSE(runner.run(plan).failure.has_value());
      const Plan saved = runner.explicit_plan(plan);
      const History recorded = runner.history();
      const RunResult again = runner.replay(saved, recorded);
      ASSERT_FALSE(again.failure.has_value()) << again.failure->text;
      EXPECT_NE(again.report.verdict, Verdict::kBreaks);
      if (feed) continue;
      kept_order = kept_order || std::ranges::equal(runner.history().operations,
                                                    recorded.operations, is_same_call);
      // No order of calls decides what a read shows of a commit that is open beside it. Without
      // overlaps the whole history repeats.
      Plan sequential = failed_script(saved, recorded, {}, false).plan;
      sequential.script = in_sequence(sequential.script);
      ASSERT_FALSE(runner.run(sequential).failure.has_value());
      const History first = runner.history();
      ASSERT_FALSE(runner.replay(sequential, first).failure.has_value());
      EXPECT_TRUE(runner.history().operations == first.operations) << "seed " << seed;
    }
    EXPECT_TRUE(feed || kept_order);
  }
}

TEST(ReplayOnThreads, ShowsTheSameViolationAgain) {
  ThreadedLog log;
  log.racy = true;
  Runner runner(log);
  std::uint64_t seed = 1;
  RunResult found = runner.run(threads_plan(seed));
  while (found.report.verdict != Verdict::kBreaks && seed < 1000) {
    found = runner.run(threads_plan(++seed));
    ASSERT_FALSE(found.failure.has_value()) << found.failure->text;
  }
  ASSERT_EQ(found.report.verdict, Verdict::kBreaks);
  const Plan saved = runner.explicit_plan(threads_plan(seed));
  const History recorded = runner.history();
  int same = 0;
  for (int i = 0; i < 20; ++i) {
    const RunResult again = runner.replay(saved, recorded);
    ASSERT_FALSE(again.failure.has_value()) << again.failure->text;
    if (broken_class(again.report) == broken_class(found.report)) ++same;
  }
  RecordProperty("same_of_20", same);
  EXPECT_GT(same, 0);
}

TEST(ReplayOnThreads, TakesCallsThatWereNeverAnswered) {
  auto backend = make_backend("memory?execution=threads");
  Runner runner(**backend);
  const Plan plan = threads_plan(3);
  ASSERT_FALSE(runner.run(plan).failure.has_value());
  History recorded = runner.history();
  // One call whose answer never came: the client's later calls are another thread's.
  for (Operation& operation : recorded.operations) {
    if (operation.is_drain() || operation.client != 1 || operation.start <= 20) continue;
    operation.end = kNever;
    break;
  }
  const RunResult again = runner.replay(plan, recorded);
  ASSERT_FALSE(again.failure.has_value()) << again.failure->text;
  EXPECT_GT(again.report.counts.publishes, 10U);
}

/// Ordered by client, then by time.
std::vector<Operation> conditional_writes(const History& history) {
  std::vector<Operation> writes = history.operations;
  std::erase_if(writes, [](const Operation& o) { return !o.is_conditional(); });
  std::ranges::stable_sort(writes, {}, &Operation::client);
  return writes;
}

/// What the client of `write` had last read from its topic, or written to it.
MessageId last_seen(const History& history, const Operation& write) {
  const Operation* last = nullptr;
  for (const Operation& o : history.operations) {
    if (o.is_drain() || o.client != write.client || o.topic != write.topic) continue;
    if (o.outcome != Outcome::kOk || o.end > write.start) continue;
    if (last == nullptr || o.end > last->end) last = &o;
  }
  return last == nullptr ? kNoCondition : last->message;
}

TEST(ReplayOnThreads, MakesConditionalWritesAndReadsOfSeveralTopicsAgain) {
  ToyRegisters backend;
  backend.declared.execution = Execution::kThreads;
  Runner runner(backend);
  PlanOptions options;
  options.topics = 3;
  Plan plan = threads_plan(9, options);
  plan.workload = {};
  plan.workload.conditional_permille = 700;
  plan.workload.read_many_permille = 700;
  ASSERT_FALSE(runner.run(plan).failure.has_value());
  const Plan saved = runner.explicit_plan(plan);
  const History recorded = runner.history();
  const std::uint64_t reads_of_many = backend.reads_of_many;
  const RunResult again = runner.replay(saved, recorded);
  ASSERT_FALSE(again.failure.has_value()) << again.failure->text;
  EXPECT_EQ(backend.reads_of_many, 2 * reads_of_many);
  EXPECT_GT(reads_of_many, 5U);
  const auto before = conditional_writes(recorded);
  const auto after = conditional_writes(runner.history());
  ASSERT_EQ(after.size(), before.size());
  // A read beside a write may get another answer this time, and the next condition follows it.
  int expected_values = 0;
  for (std::size_t i = 0; i < after.size(); ++i) {
    EXPECT_EQ(after[i].client, before[i].client);
    EXPECT_EQ(after[i].topic, before[i].topic);
    const bool expects_value = before[i].expected != kNothing;
    EXPECT_EQ(after[i].expected, expects_value ? last_seen(runner.history(), after[i]) : kNothing);
    if (expects_value) ++expected_values;
  }
  EXPECT_GT(expected_values, 5);
}

}  // namespace
}  // namespace causalcheck
