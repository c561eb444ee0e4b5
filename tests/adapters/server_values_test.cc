// Servers as stores of plain keys: what a condition does, several keys in one answer, keys that
// expire, and one configuration that breaks beside one that holds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "adapters/stores/redis/redis_settings.h"
#include "adapters/stores/redis/redis_values.h"
#include "harness/run/record/session_powers.h"
#include "harness/run/run.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/server_logs.h"
#include "tests/adapters/campaign_on.h"
#include "tests/adapters/transacting.h"
#include "tests/plain_runtime.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr Time kServerPatience = 30s;

/// A store that `spec` starts; null where its program is missing and need not be here.
std::unique_ptr<Backend> started(const std::string& spec) {
  Result<std::unique_ptr<Backend>> made = make_backend(spec);
  if (made.has_value()) return *std::move(made);
  EXPECT_EQ(made.error().code, ErrorCode::kUnavailable) << made.error().text;
  EXPECT_EQ(std::getenv("CAUSALCHECK_CI"), nullptr) << made.error().text;
  std::cout << "NOT RUN: " << made.error().text << '\n';
  return nullptr;
}

Entry entry(const std::string& payload) { return {payload, {}, false}; }

std::string read(Session& session, SteadyRuntime& runtime, std::string_view topic = "x") {
  const Result<std::optional<Entry>> found = session.poll(topic, runtime.now() + kServerPatience);
  if (found.has_error()) return "error: " + found.error().text;
  return *found ? (*found)->payload : "nothing";
}

/// `spec` as the name of a test: its letters and digits.
std::string name_of(std::string spec) {
  std::replace_if(
      spec.begin(), spec.end(), [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return spec;
}

TEST(RedisTransactions, AreWholeUnderWatchAndInAScript) {
  for (const std::string atomic : {"watch", "script", "script&expire=600000"}) {
    const std::unique_ptr<Backend> backend = started("redis?keeps=latest&atomic=" + atomic);
    if (backend == nullptr) GTEST_SKIP();
    Runner runner(*backend);
    std::uint64_t judged = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      const RunResult run = runner.run(draw_plan({.topics = 3}, seed));
      ASSERT_FALSE(run.failure) << run.failure->text;
      EXPECT_NE(run.report.verdict, Verdict::kBreaks) << atomic << ", seed " << seed;
      judged += run.report[Guarantee::kReadAtomic].judged;
    }
    EXPECT_GT(judged, 0U) << atomic;
  }
}

class ServerValues : public testing::TestWithParam<std::string> {};

TEST_P(ServerValues, ChangeOnAConditionOrNotAtAll) {
  const std::unique_ptr<Backend> backend = started(GetParam());
  if (backend == nullptr) GTEST_SKIP();
  ASSERT_TRUE(backend->reset({"conditions", {"x", "y", "z"}}).has_value());
  SteadyRuntime runtime;
  const std::unique_ptr<Session> session = *backend->open({0, "A", 1}, runtime, nullptr);
  auto& conditional = *powers_of(*session).conditional_writes;
  const auto put_if = [&](const std::string& value, const std::optional<Entry>& expected) {
    const Result<Ack> done = conditional.commit_if(
        {"x", value, false}, expected ? &*expected : nullptr, runtime.now() + kServerPatience);
    return done.has_value() ? "done" : std::string(to_string(done.error().code));
  };
  EXPECT_EQ(put_if("1", entry("0")), "rejected");
  EXPECT_EQ(read(*session, runtime), "nothing");
  EXPECT_EQ(put_if("1", {}), "done");
  EXPECT_EQ(put_if("2", {}), "rejected");
  EXPECT_EQ(read(*session, runtime), "1");
  EXPECT_EQ(put_if("2", entry("1")), "done");
  EXPECT_EQ(put_if("3", entry("1")), "rejected");
  EXPECT_EQ(read(*session, runtime), "2");
  ASSERT_TRUE(session->commit({"x", "gone", true}, runtime.now() + kServerPatience).has_value());
  EXPECT_EQ(put_if("3", entry("2")), "rejected");
  EXPECT_EQ(read(*session, runtime), "nothing");
  EXPECT_EQ(put_if("3", {}), "done");
  EXPECT_EQ(read(*session, runtime), "3");

  auto* const many = powers_of(*session).reads_many;
  if (many == nullptr) return;
  ASSERT_TRUE(session->commit({"z", "", false}, runtime.now() + kServerPatience).has_value());
  const auto found = many->poll_all({"z", "y", "x"}, runtime.now() + kServerPatience);
  ASSERT_TRUE(found.has_value()) << found.error().text;
  ASSERT_EQ(found->size(), 3U);
  EXPECT_EQ(found->at(0).value().payload, "");
  EXPECT_FALSE(found->at(1).has_value());
  EXPECT_EQ(found->at(2).value().payload, "3");
}

TEST_P(ServerValues, OfThoseWhoExpectTheSameOneWins) {
  const std::unique_ptr<Backend> backend = started(GetParam());
  if (backend == nullptr) GTEST_SKIP();
  ASSERT_TRUE(backend->reset({"race", {"x"}}).has_value());
  SteadyRuntime runtime;
  std::vector<std::unique_ptr<Session>> sessions;
  for (ClientId id = 0; id < 4; ++id) {
    sessions.push_back(*backend->open({id, client_label(id), 1}, runtime, nullptr));
  }
  ASSERT_TRUE(sessions[0]->commit({"x", "0", false}, runtime.now() + kServerPatience).has_value());
  std::string last = "0";
  for (int round = 1; round <= 5; ++round) {
    std::vector<std::string> won(sessions.size());
    {
      std::vector<std::jthread> threads;
      for (std::size_t i = 0; i < sessions.size(); ++i) {
        threads.emplace_back([&, i] {
          const std::string value = std::to_string(round) + client_label(static_cast<ClientId>(i));
          const Entry expected = entry(last);
          const Result<Ack> done =
              powers_of(*sessions[i])
                  .conditional_writes->commit_if({"x", value, false}, &expected,
                                                 runtime.now() + kServerPatience);
          if (done.has_value()) won[i] = value;
        });
      }
    }
    std::erase(won, "");
    ASSERT_EQ(won.size(), 1U);
    last = won.front();
    EXPECT_EQ(read(*sessions[0], runtime), last);
  }
}

INSTANTIATE_TEST_SUITE_P(
    Started, ServerValues,
    testing::Values("redis?keeps=latest", "etcd?nodes=1&keeps=latest", "postgres?keeps=latest",
                    "postgres?keeps=latest&condition=select&isolation=repeatable-read",
                    "s3?server=miniflare&keeps=latest"),
    [](const auto& tested) { return name_of(tested.param); });

/// A store whose transactions are whole, and a setting with which they are not.
struct Loosened {
  std::string spec{};
  std::string setting{};
  std::string value{};
};

class ServerTransactions : public testing::TestWithParam<Loosened> {
 protected:
  /// The same store with the setting, on the same servers where others can use them.
  static std::unique_ptr<Backend> loosened(const Backend& backend) {
    const std::string there = dynamic_cast<const OwnsServers&>(backend).url();
    BackendUrl url = *parse_backend_url(there.empty() ? GetParam().spec : there);
    url.settings[GetParam().setting] = GetParam().value;
    return started(to_string(url));
  }
};

TEST_P(ServerTransactions, AreSeenWholeOrNotAtAll) {
  const std::unique_ptr<Backend> backend = started(GetParam().spec);
  if (backend == nullptr) GTEST_SKIP();
  ASSERT_TRUE(backend->reset({"steps", {"x", "y", "z"}}).has_value());
  SteadyRuntime runtime;
  const std::unique_ptr<Session> session = *backend->open({0, "A", 1}, runtime, nullptr);
  const auto transact = [&](const std::vector<TransactionStep>& steps) {
    return powers_of(*session).transactions->transact(steps, runtime.now() + kServerPatience);
  };
  const Message put{"x", "1", false};
  const Message removal{"x", "2", true};
  const Message other{"y", "3", false};
  ASSERT_TRUE(transact({{"x", put}}).has_value());
  const auto moved = transact({{"z"}, {"x", removal}, {"y", other}});
  ASSERT_TRUE(moved.has_value()) << moved.error().text;
  ASSERT_EQ(moved->size(), 3U);
  EXPECT_FALSE(moved->at(0).entry.has_value());
  // Who writes reads where it writes.
  const Message last{"z", "4", false};
  const auto found = transact({{"x"}, {"z", last}, {"y"}});
  ASSERT_TRUE(found.has_value()) << found.error().text;
  EXPECT_FALSE(found->at(0).entry.has_value());
  EXPECT_EQ(found->at(2).entry.value().payload, "3");

  EXPECT_EQ(read_while_both_are_written(*backend, 300).torn, 0);
  EXPECT_EQ(read_while_both_are_written(*loosened(*backend), 100'000, true).torn, 1);
}

INSTANTIATE_TEST_SUITE_P(
    Started, ServerTransactions,
    testing::Values(
        Loosened{"redis?keeps=latest&replicas=1&read=replica", "transactions", "apart"},
        Loosened{"etcd?nodes=1&keeps=latest&read=serializable", "transactions", "apart"},
        Loosened{"postgres?keeps=latest&isolation=repeatable-read&read=standby&sync_state=async",
                 "isolation", "read-committed"}),
    [](const auto& tested) { return name_of(tested.param.spec); });

TEST(PostgresTransactions, AreRefusedWhenTheyFitIntoNoOrder) {
  const std::unique_ptr<Backend> backend = started("postgres?keeps=latest&isolation=serializable");
  if (backend == nullptr) GTEST_SKIP();
  ASSERT_TRUE(backend->reset({"order", {"x", "y"}}).has_value());
  PlainRuntime runtime;
  const std::unique_ptr<Session> a = *backend->open({0, "A", 1}, runtime, nullptr);
  const std::unique_ptr<Session> b = *backend->open({1, "B", 1}, runtime, nullptr);
  const Message x{"x", "1", false};
  const Message y{"y", "2", false};
  // Each reads what the other one writes: B does all of it before A commits.
  bool committed = false;
  runtime.on_yield = [&, yields = 0]() mutable {
    if (++yields != 5) return;
    committed =
        powers_of(*b).transactions->transact({{"y"}, {"x", x}}, kServerPatience).has_value();
  };
  const auto done = powers_of(*a).transactions->transact({{"x"}, {"y", y}}, kServerPatience);
  EXPECT_TRUE(committed);
  ASSERT_TRUE(done.has_error());
  EXPECT_EQ(done.error().code, ErrorCode::kRejected);
  EXPECT_THAT(done.error().text, HasSubstr("could not serialize"));
  EXPECT_FALSE(b->poll("y", kServerPatience).value().has_value());
}

/// How `level` comes out in up to `runs` runs at this isolation level of PostgreSQL.
Answer postgres_at(const std::string& isolation, Guarantee level, std::uint64_t runs) {
  CampaignOptions options;
  options.plan.backend = "postgres?keeps=latest&isolation=" + isolation;
  options.plan.topics = 3;
  options.settings.claims = GuaranteeSet{level};
  options.settings.waived = GuaranteeSet{Guarantee::kReadAtomic, Guarantee::kCausalConvergence};
  options.make_backend = [&] { return make_backend(options.plan.backend); };
  options.runs = runs;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  return result.summary[level].answer();
}

TEST(PostgresTransactions, ShowTheirIsolationLevel) {
  if (started("postgres?keeps=latest") == nullptr) GTEST_SKIP();
  EXPECT_EQ(postgres_at("read-committed", Guarantee::kSnapshotIsolation, 2000), Answer::kBreaks);
  EXPECT_EQ(postgres_at("repeatable-read", Guarantee::kSnapshotIsolation, 10), Answer::kHolds);
  EXPECT_EQ(postgres_at("repeatable-read", Guarantee::kSerializable, 2000), Answer::kBreaks);
  EXPECT_EQ(postgres_at("serializable", Guarantee::kSerializable, 10), Answer::kHolds);
}

struct BrokenOnServer {
  std::string spec{};
  Guarantee guarantee{};
};

class WeakServerValues : public testing::TestWithParam<BrokenOnServer> {};

TEST_P(WeakServerValues, Break) {
  if (started(GetParam().spec) == nullptr) GTEST_SKIP();
  EXPECT_TRUE(broken_until(GetParam().spec, GetParam().guarantee).contains(GetParam().guarantee));
}

INSTANTIATE_TEST_SUITE_P(
    Started, WeakServerValues,
    testing::Values(
        BrokenOnServer{"redis?keeps=latest&replicas=2&read=any", Guarantee::kMonotonicReads},
        BrokenOnServer{"etcd?keeps=latest&read=serializable", Guarantee::kReadYourWrites},
        BrokenOnServer{"postgres?keeps=latest&read=standby&sync_state=async",
                       Guarantee::kReadYourWrites},
        BrokenOnServer{"postgres?keeps=latest&condition=select", Guarantee::kNoLostUpdates}),
    [](const auto& tested) { return name_of(tested.param.spec); });

TEST(RedisFailover, BringsBackAKeyWhoseDeleteTheReplicaMissed) {
  const auto backend = started("redis?keeps=latest&replicas=1&failover=promote");
  if (backend == nullptr) GTEST_SKIP();
  ASSERT_TRUE(backend->reset({"failover", {"x"}}).has_value());
  auto& links = dynamic_cast<Partitionable&>(*backend);
  SteadyRuntime runtime;
  const std::unique_ptr<Session> before = *backend->open({0, "A", 1}, runtime, nullptr);
  ASSERT_TRUE(before->commit({"x", "1", false}, runtime.now() + kServerPatience).has_value());
  ASSERT_EQ(backend->drain("x", "n1", runtime)->size(), 1U);
  ASSERT_TRUE(links.cut("n1").has_value());
  ASSERT_TRUE(before->commit({"x", "2", true}, runtime.now() + kServerPatience).has_value());
  EXPECT_EQ(read(*before, runtime), "nothing");
  // Only a replica that is not cut off is promoted, so the cut moves to the primary's side.
  ASSERT_TRUE(links.cut("n0").has_value());
  ASSERT_TRUE(links.heal("n1").has_value());
  ASSERT_TRUE(dynamic_cast<Crashable&>(*backend).crash_and_restart("n0", runtime).has_value());
  EXPECT_EQ(read(**backend->open({0, "A", 1}, runtime, nullptr), runtime), "1");
}

TEST(ServerValuesSettings, RefuseWhatIsForAnotherKindOfStore) {
  for (const char* spec :
       {"redis?keeps=latest&reads=feed", "etcd?keeps=latest&reads=feed", "redis?expire=5",
        "redis?atomic=watch", "postgres?keeps=latest&reads=feed", "postgres?isolation=serializable",
        "postgres?condition=select", "redis?transactions=apart", "etcd?transactions=apart",
        "leveldb?transactions=apart", "s3?server=miniflare&keeps=latest&reads=feed"}) {
    const auto made = make_backend(spec);
    ASSERT_TRUE(made.has_error()) << spec;
    EXPECT_EQ(made.error().code, ErrorCode::kRejected) << spec;
    EXPECT_THAT(made.error().text, HasSubstr("keeps=l")) << spec;
  }
}

RedisSettings redis(const std::string& spec) {
  return *read_redis_settings(*parse_backend_url(spec));
}

TEST(ServerValuesSettings, OfferWhatTheyAreDocumentedToGive) {
  const auto redis_gives = [](const std::string& settings, Guarantee id) {
    return promises_of(redis("redis?keeps=latest" + settings)).offers.contains(id);
  };
  EXPECT_TRUE(redis_gives("", Guarantee::kMonotonicReads));
  EXPECT_FALSE(redis_gives("&replicas=2&read=any", Guarantee::kMonotonicReads));
  EXPECT_TRUE(redis_gives("&replicas=2&read=any", Guarantee::kNoLostUpdates));
  EXPECT_FALSE(redis_gives("&replicas=2&failover=promote", Guarantee::kNoLostUpdates));
  EXPECT_FALSE(redis_gives("&expire=5", Guarantee::kNoLostWrites));
  EXPECT_FALSE(redis_gives("&expire=5&replicas=2&read=any", Guarantee::kNoLostWrites));
  EXPECT_TRUE(redis_gives("&replicas=2&read=any", Guarantee::kReadAtomic));
  EXPECT_FALSE(redis_gives("&transactions=apart", Guarantee::kReadAtomic));

  const auto postgres_gives = [](const std::string& settings, Guarantee id) {
    return promises_of(
               *read_postgres_settings(*parse_backend_url("postgres?keeps=latest" + settings)))
        .offers.contains(id);
  };
  EXPECT_TRUE(postgres_gives("", Guarantee::kNoLostUpdates));
  EXPECT_FALSE(postgres_gives("&condition=select", Guarantee::kNoLostUpdates));
  EXPECT_TRUE(
      postgres_gives("&condition=select&isolation=serializable", Guarantee::kNoLostUpdates));
  EXPECT_FALSE(postgres_gives("", Guarantee::kReadAtomic));
  EXPECT_TRUE(postgres_gives("", Guarantee::kReadCommitted));
  EXPECT_TRUE(postgres_gives("&isolation=repeatable-read&read=standby", Guarantee::kReadAtomic));
  EXPECT_FALSE(
      postgres_gives("&isolation=repeatable-read&read=standby", Guarantee::kCausalConvergence));
  EXPECT_FALSE(postgres_gives("&read=standby", Guarantee::kReadYourWrites));
  EXPECT_TRUE(
      postgres_gives("&read=standby&synchronous_commit=remote_apply", Guarantee::kReadYourWrites));
}

TEST(RedisExpiry, SaysHowLongNothingMeansNothing) {
  const RedisExpiry::Clock::time_point start{};
  const auto never = RedisExpiry::Clock::time_point::max();
  RedisExpiry expiry(redis("redis?keeps=latest&expire=100"));
  EXPECT_EQ(expiry.certain_until("x"), never);
  expiry.sending("x", start);
  EXPECT_GT(expiry.certain_until("x"), start + 90ms);
  EXPECT_LT(expiry.certain_until("x"), start + 100ms);
  expiry.sending("x", start + 50ms);  // and what becomes of it nobody knows
  EXPECT_LT(expiry.certain_until("x"), start + 100ms);
  expiry.taken("x", start + 50ms);
  EXPECT_GT(expiry.certain_until("x"), start + 140ms);
  EXPECT_EQ(expiry.certain_until("y"), never);
  expiry.forget();
  EXPECT_EQ(expiry.certain_until("x"), never);

  RedisExpiry stays(redis("redis?keeps=latest"));
  stays.sending("x", start);
  EXPECT_EQ(stays.certain_until("x"), never);
  RedisExpiry many_clocks(redis("redis://a:1,b:2?keeps=latest&read=any&expire=100"));
  many_clocks.sending("x", start);
  EXPECT_LT(many_clocks.certain_until("x"), start);
}

// What is gone too early is lost; what may have expired is nobody's fault.
TEST(RedisExpiry, ExcusesNothingBeforeItsTime) {
  for (const auto& [life, answer] :
       {std::pair{"600000", "nothing"},
        std::pair{"1", "error: nothing is there, and what was may have expired"}}) {
    const std::unique_ptr<Backend> backend =
        started("redis?keeps=latest&expire=" + std::string(life));
    if (backend == nullptr) GTEST_SKIP();
    ASSERT_TRUE(backend->reset({"life", {"x"}}).has_value());
    SteadyRuntime runtime;
    const std::unique_ptr<Session> session = *backend->open({0, "A", 1}, runtime, nullptr);
    EXPECT_EQ(read(*session, runtime), "nothing");
    ASSERT_TRUE(session->commit({"x", "1", false}, runtime.now() + kServerPatience).has_value());
    if (answer == std::string("nothing")) {
      ASSERT_TRUE(session->commit({"x", "2", true}, runtime.now() + kServerPatience).has_value());
    }
    while (read(*session, runtime) == "1") std::this_thread::sleep_for(1ms);
    EXPECT_EQ(read(*session, runtime), answer);
  }
}

}  // namespace
}  // namespace causalcheck
