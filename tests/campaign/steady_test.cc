// Whether a failure on threads is made to come back.
#include "harness/campaign/replay/steady.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include "checker/checker.h"
#include "harness/faults/laggable.h"
#include "harness/shrink/replay/delays.h"
#include "harness/workload/plan/plan_file.h"
#include "tests/threaded_log.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// A log in front of which stands a cache that takes its time: what is read at once is right, and
/// what is read later comes from before the last commit.
struct SlowCache : ThreadedLog {
  struct CachedSession final : Session {
    CachedSession(SlowCache& b, std::unique_ptr<Session> s) : cache(b), behind(std::move(s)) {}
    [[nodiscard]] Result<Ack> commit(const Message& message, Time until) override {
      Result<Ack> ack = behind->commit(message, until);
      cache.committed = Clock::now();
      return ack;
    }
    [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time until) override {
      Result<std::optional<Entry>> newest = behind->poll(topic, until);
      const bool is_late = cache.always || Clock::now() - cache.committed.load() > 70ms;
      const std::lock_guard lock(cache.mutex);
      const auto log = cache.logs.find(topic);
      if (!is_late || log == cache.logs.end() || log->second.size() < 2) return newest;
      return std::optional<Entry>(log->second[log->second.size() - 2]);
    }
    [[nodiscard]] Result<std::vector<Delivered>> receive(Time until) override {
      return behind->receive(until);
    }
    SlowCache& cache;
    std::unique_ptr<Session> behind;
  };
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* token) override {
    auto opened = ThreadedLog::open(client, runtime, token);
    return std::unique_ptr<Session>(std::make_unique<CachedSession>(*this, *std::move(opened)));
  }
  std::atomic<Clock::time_point> committed{};
  bool always = false;  // the cache is as slow as can be
};

TEST(MakeSteady, LeavesOutCallsOfWhatComesBackAnyway) {
  SlowCache cache;
  cache.always = true;
  WatchedRunner runner(cache, {}, "steady");
  Plan plan = draw_plan({}, 1);
  plan.events = 20;
  const RunResult broke = runner.runner().run(plan);
  ASSERT_EQ(broke.report.verdict, Verdict::kBreaks);
  const SteadyRun found{
      runner.runner().explicit_plan(plan), runner.runner().history_file(plan), broke.report, {}};
  const std::string kind = fingerprint(*first_broken(broke.report));
  const SteadyRun steady = make_steady(runner, {found}, kind, {1h, 2000, nullptr});
  EXPECT_TRUE(steady.is_steady());
  EXPECT_LT(steady.events(), found.events());
}

/// The first run on `runner` that breaks.
SteadyRun first_that_breaks(Runner& runner) {
  for (std::uint64_t seed = 1; seed < 5000; ++seed) {
    const Plan plan = draw_plan({.events = 30, .workload = Workload{}}, seed);
    const RunResult run = runner.run(plan);
    if (run.report.verdict != Verdict::kBreaks) continue;
    return {runner.explicit_plan(plan), runner.history_file(plan), run.report, {}};
  }
  throw std::runtime_error("nothing broke");
}

SteadyRun steadied(WatchedRunner& runner, const SteadyRun& found) {
  return make_steady(runner, {found}, fingerprint(*first_broken(found.report)),
                     {1h, 50'000, nullptr});
}

/// In how many of ten replays `run` breaks, with its plan as a file has it.
int breaks_of_ten(WatchedRunner& runner, const SteadyRun& run) {
  const Plan plan = parse_plan(plan_to_json(run.plan)).value().plan;
  int breaks = 0;
  for (int i = 0; i < 10; ++i) {
    const RunResult made = runner.again(plan, &run.history.history);
    EXPECT_FALSE(made.failure);
    breaks += made.report.verdict == Verdict::kBreaks ? 1 : 0;
  }
  return breaks;
}

/// A log with a replica, which one read in four asks. It has nothing while it is behind.
struct LogWithReplica : ThreadedLog, Laggable {
  struct ReplicaSession final : Session {
    ReplicaSession(LogWithReplica& b, Runtime& r) : log(b), primary(b, r) {}
    Result<Ack> commit(const Message& message, Time until) override {
      return primary.commit(message, until);
    }
    Result<std::optional<Entry>> poll(std::string_view topic, Time until) override {
      if (primary.runtime.choose(4) == 3 && log.behind && log.reads_replica)
        return std::optional<Entry>();
      return primary.poll(topic, until);
    }
    Result<std::vector<Delivered>> receive(Time until) override { return primary.receive(until); }
    LogWithReplica& log;
    LogSession primary;
  };
  Result<std::unique_ptr<Session>> open(const ClientInfo&, Runtime& runtime,
                                        const ResumeToken*) override {
    return std::unique_ptr<Session>(std::make_unique<ReplicaSession>(*this, runtime));
  }
  Result<void> slow(std::string_view, Time delay) override {
    behind = delay > Time::zero();
    return {};
  }
  Result<void> catch_up(std::string_view node) override { return slow(node, Time::zero()); }
  std::atomic<bool> behind = true;
  bool reads_replica = true;
};

TEST(MakeSteady, ACallAsksTheSameNodeWhenOthersAreLeftOut) {
  LogWithReplica log;
  WatchedRunner runner(log, {}, "steady");
  const SteadyRun steady = steadied(runner, first_that_breaks(runner.runner()));
  EXPECT_LE(steady.events(), 2U);
  EXPECT_TRUE(delays_in_words(steady.plan, steady.history.history).empty());
  EXPECT_EQ(breaks_of_ten(runner, steady), 10);
}

TEST(MakeSteady, LetsAReplicaLagThatWasBehindByChance) {
  LogWithReplica log;
  WatchedRunner runner(log, {}, "steady");
  const SteadyRun found = first_that_breaks(runner.runner());
  log.behind = false;
  EXPECT_EQ(breaks_of_ten(runner, found), 0);
  const SteadyRun steady = steadied(runner, found);
  EXPECT_EQ(breaks_of_ten(runner, steady), 10);
  EXPECT_FALSE(log.behind) << "the lag ends with the run";
  EXPECT_NE(
      delays_in_words(steady.plan, steady.history.history).at(0).find("lag between the nodes"),
      std::string::npos);
  log.reads_replica = false;
  EXPECT_EQ(breaks_of_ten(runner, steady), 0) << "the lag alone breaks nothing";
}

TEST(MakeSteady, MakesTwoCallsOverlapAgain) {
  ThreadedLog log;
  log.racy = true;
  WatchedRunner runner(log, {}, "steady");
  const SteadyRun found = first_that_breaks(runner.runner());
  log.meets_after = 8ms;  // from here on the race is certain only with the shrinker's slow steps
  const SteadyRun steady = steadied(runner, found);
  EXPECT_TRUE(steady.is_steady()) << steady.replays.fails << " of " << steady.replays.tries << '\n'
                                  << plan_to_json(steady.plan);
  EXPECT_GT(breaks_of_ten(runner, steady), 0);
  log.racy = false;
  EXPECT_EQ(breaks_of_ten(runner, steady), 0);
}

TEST(MakeSteady, WaitsForWhatABackendDoesLater) {
  SlowCache cache;
  cache.always = true;
  WatchedRunner runner(cache, {}, "steady");
  const SteadyRun found = first_that_breaks(runner.runner());
  cache.always = false;
  EXPECT_EQ(breaks_of_ten(runner, steadied(runner, found)), 10);
}

}  // namespace
}  // namespace causalcheck
