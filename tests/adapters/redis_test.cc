// Redis with servers of its own and with servers that run: what it declares, what it says of each
// outcome, and one configuration that breaks beside one that holds for each of its settings.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/stores/redis/redis_connection.h"
#include "adapters/stores/redis/redis_servers.h"
#include "adapters/stores/redis/redis_session.h"
#include "adapters/stores/redis/redis_settings.h"
#include "adapters/stores/redis/started_redis.h"
#include "adapters/support/servers/loop_disk.h"
#include "adapters/support/servers/server.h"
#include "harness/campaign/campaign.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "harness/run/run.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/support/files/files.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/workload/plan/fault_kind.h"
#include "tests/adapters/by_spec.h"
#include "tests/adapters/campaign_on.h"
#include "tests/adapters/killed_writer.h"
#include "tests/adapters/needs_program.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

RedisSettings redis_settings_of(const std::string& spec) {
  return *read_redis_settings(*parse_backend_url(spec));
}

TEST(RedisSettings, RefuseWhatDoesNotFit) {
  EXPECT_THAT(refusal("redis?replicas=6"), HasSubstr("replicas"));
  EXPECT_THAT(refusal("redis?read=any"), HasSubstr("read=any needs more replicas"));
  EXPECT_THAT(refusal("redis?wait=1"), HasSubstr("wait=1 needs more replicas"));
  EXPECT_THAT(refusal("redis?failover=promote"), HasSubstr("needs more replicas"));
  EXPECT_THAT(refusal("redis?lag=1"), HasSubstr("lag= needs more replicas"));
  EXPECT_THAT(refusal("redis://127.0.0.1:port"), HasSubstr("127.0.0.1:port"));
  EXPECT_THAT(refusal("redis://me:secret@there:1"), HasSubstr("REDISCLI_AUTH"));
  EXPECT_THAT(refusal("redis://a:1,,b:2"), HasSubstr("the primary first"));
  EXPECT_THAT(refusal("redis://6379?appendonly=no"), HasSubstr("servers that CausalCheck starts"));
}

TEST(RedisSettings, TakeAddresses) {
  const RedisSettings settings = redis_settings_of("redis://6379,two:7000?read=replica");
  ASSERT_EQ(settings.running.size(), 2U);
  EXPECT_EQ(settings.running[0].at, (Endpoint{"127.0.0.1", 6379}));
  EXPECT_EQ(settings.running[1].at, (Endpoint{"two", 7000}));
  EXPECT_EQ(settings.replicas, 1U);
}

TEST(RedisSettings, OfferWhatTheyGiveAndClaimALog) {
  const auto offers = [](const std::string& spec) {
    return promises_of(redis_settings_of(spec)).offers;
  };
  for (const char* spec : {"redis", "redis?appendfsync=always", "redis?replicas=2&wait=1",
                           "redis://127.0.0.1:6379", "redis?reads=feed"}) {
    EXPECT_EQ(offers(spec), all_judged(promises_of(redis_settings_of(spec)))) << spec;
  }
  const GuaranteeSet least{Guarantee::kOutcome, Guarantee::kIntegrity};
  EXPECT_EQ(offers("redis?appendonly=no"), least);
  EXPECT_EQ(offers("redis?appendfsync=everysec"), least);
  EXPECT_EQ(offers("redis?disk=loop"), least);
  EXPECT_TRUE(offers("redis?disk=loop&appendfsync=always").contains(Guarantee::kNoLostWrites));
  EXPECT_EQ(offers("redis?replicas=1&failover=promote"), least);
  EXPECT_EQ(offers("redis?replicas=1&failover=promote&wait=1"), least);
  EXPECT_FALSE(offers("redis?replicas=2&read=any").contains(Guarantee::kMonotonicReads));
  EXPECT_TRUE(offers("redis?replicas=2&read=any").contains(Guarantee::kNoLostWrites));
  EXPECT_FALSE(offers("redis?replicas=1&read=replica&reads=feed").contains(Guarantee::kRealTime));
  EXPECT_TRUE(offers("redis?replicas=1&read=replica&reads=feed").contains(Guarantee::kCausal));
  EXPECT_TRUE(promises_of(redis_settings_of("redis?appendonly=no"))
                  .claims.contains(Guarantee::kReadYourWrites));
}

TEST(RedisEntry, IsReadOnlyWhereItIsOurs) {
  const auto entry = parse_redis_entry("12:1:a:b\n");
  ASSERT_TRUE(entry.has_value());
  EXPECT_EQ(entry->slot, 12);
  EXPECT_TRUE(entry->is_delete);
  EXPECT_EQ(entry->payload, "a:b\n");
  for (const char* other :
       {"", "12", "12:", "12:2:x", "-1:0:x", "x:0:y", ":0:y", "12:0", "1 :0:y"}) {
    EXPECT_FALSE(parse_redis_entry(other).has_value()) << other;
  }
}

/// Servers and a session on them, without a harness.
class RedisSessions : public testing::Test {
 protected:
  void SetUp() override { CAUSALCHECK_NEEDS_PROGRAM("redis-server", "redis-server"); }

  void begin(const std::string& spec) {
    redis = std::make_unique<StartedRedis>(redis_settings_of(spec));
    const Result<void> ready = redis->reset({"test-run", {"t"}});
    ASSERT_TRUE(ready.has_value()) << ready.error().text;
  }
  std::unique_ptr<Session> open(Backend& backend) {
    return *backend.open({0, "A", 1}, runtime, nullptr);
  }
  Result<Ack> commit(Session& session, const std::string& payload, Time limit = 10s) {
    return session.commit({"t", payload, false}, runtime.now() + limit);
  }
  Result<std::optional<Entry>> poll(Session& session, Time limit = 10s) {
    return session.poll("t", runtime.now() + limit);
  }
  /// What the servers listen on, by their logs' start commands.
  [[nodiscard]] std::string port(std::size_t node) const {
    const std::string start = redis->server_logs().at(node).start_command;
    const std::size_t at = start.find("--port ") + 7;
    return start.substr(at, start.find(' ', at) - at);
  }

  SteadyRuntime runtime{};
  std::unique_ptr<StartedRedis> redis{};
};

TEST_F(RedisSessions, GiveUpAtTheDeadlineWhenAServerHangs) {
  begin("redis");
  const auto session = open(*redis);
  ASSERT_TRUE(commit(*session, "A1").has_value());
  ASSERT_TRUE(poll(*session).has_value());
  ASSERT_TRUE(redis->pause("n0").has_value());
  const Time began = runtime.now();
  // Time enough for it to be sent.
  const auto late = commit(*session, "A2", 1s);
  const auto read = poll(*session, 100ms);
  EXPECT_LT(runtime.now() - began, 20s);
  ASSERT_TRUE(redis->resume("n0").has_value());
  ASSERT_TRUE(late.has_error());
  EXPECT_EQ(late.error().code, ErrorCode::kDeadline);
  ASSERT_TRUE(read.has_error());
  EXPECT_EQ(read.error().code, ErrorCode::kDeadline);
  // It happened all the same, and the session finds its way back.
  ASSERT_TRUE(commit(*session, "A3").has_value());
  const auto entries = redis->drain("t", "n0", runtime);
  ASSERT_TRUE(entries.has_value()) << entries.error().text;
  ASSERT_EQ(entries->size(), 3U);
  EXPECT_EQ(entries->at(1).payload, "A2");
}

TEST_F(RedisSessions, DoNotTakeAFailedWaitForAFailedCommit) {
  begin("redis?replicas=1&wait=1");
  const auto session = open(*redis);
  ASSERT_TRUE(commit(*session, "A1").has_value());
  ASSERT_TRUE(redis->pause("n1").has_value());
  const auto alone = commit(*session, "A2", 2s);
  ASSERT_TRUE(redis->resume("n1").has_value());
  ASSERT_TRUE(alone.has_error());
  EXPECT_EQ(outcome_of(alone.error().code), Outcome::kInfo) << alone.error().text;
  for (const char* node : {"n0", "n1"}) {
    const auto entries = redis->drain("t", node, runtime);
    ASSERT_TRUE(entries.has_value()) << entries.error().text;
    ASSERT_EQ(entries->size(), 2U) << node;
    EXPECT_EQ(entries->at(1).payload, "A2");
  }
}

TEST_F(RedisSessions, KnowWhatCannotHaveHappened) {
  begin("redis?replicas=1");
  // To whom the replica is called the primary, it refuses to write.
  const auto wrong = make_backend("redis://127.0.0.1:" + port(1));
  ASSERT_TRUE(wrong.has_value());
  const auto refused = (*wrong)->reset({"other-run", {"t"}});
  ASSERT_TRUE(refused.has_error());
  EXPECT_EQ(refused.error().code, ErrorCode::kRejected);
  EXPECT_THAT(refused.error().text, HasSubstr("READONLY"));
  const auto session = open(**wrong);
  const auto commit_there = commit(*session, "A1");
  ASSERT_TRUE(commit_there.has_error());
  EXPECT_EQ(commit_there.error().code, ErrorCode::kRejected);

  // Where nobody listens, nothing is sent.
  const Port unused = *free_port();
  const auto unreached = make_backend("redis://127.0.0.1:" + std::to_string(unused.number()));
  ASSERT_TRUE(unreached.has_error());
  EXPECT_EQ(unreached.error().code, ErrorCode::kUnavailable);
  EXPECT_THAT(unreached.error().text, HasSubstr("refused"));
}

/// All that a server holds, byte for byte, with its expiries, and its whole configuration.
std::vector<std::string> everything_at(const std::string& port) {
  RedisConnection connection({*parse_endpoint(port), {}});
  const auto texts = [&](const RedisConnection::Words& request) {
    const auto answer = connection.ask_one(request, RedisConnection::Clock::now() + 5s);
    std::vector<std::string> all;
    if (answer.has_error()) return all;
    for (std::size_t i = 0; answer->is_list() && i < answer->size(); ++i) {
      all.emplace_back(answer->at(i).text());
    }
    if (answer->is_number()) all.push_back(std::to_string(answer->number()));
    if (answer->is_text()) all.emplace_back(answer->text());
    return all;
  };
  std::vector<std::string> lines = texts({"KEYS", "*"});
  std::sort(lines.begin(), lines.end());
  for (std::string& key : lines) {
    const std::string name = key;
    key += "=" + texts({"DUMP", name}).at(0) + "@" + texts({"PEXPIRETIME", name}).at(0);
  }
  for (std::string& line : texts({"CONFIG", "GET", "*"})) lines.push_back(std::move(line));
  return lines;
}

TEST_F(RedisSessions, LeaveTheDataOfOthersAlone) {
  begin("redis");
  RedisConnection other({*parse_endpoint(port(0)), {}});
  const auto soon = [] { return RedisConnection::Clock::now() + 5s; };
  ASSERT_TRUE(other.ask_one({"SET", "mine", "value"}, soon()).has_value());
  // One that only looks like ours.
  ASSERT_TRUE(other.ask_one({"SET", "causalcheck:{run}:settings", "value"}, soon()).has_value());
  const std::vector<std::string> before = everything_at(port(0));
  const std::string address = "redis://127.0.0.1:" + port(0);
  {
    const auto running = make_backend(address + "?reads=feed");
    ASSERT_TRUE(running.has_value());
    ASSERT_TRUE((*running)->reset({"run-1", {"t"}}).has_value());
    {
      const auto session = open(**running);
      ASSERT_TRUE(commit(*session, "A1").has_value());
    }
    EXPECT_EQ(everything_at(port(0)).size(), before.size() + 3);
    ASSERT_TRUE((*running)->reset({"run-2", {"t"}}).has_value());
    EXPECT_EQ((*running)->drain("t", "n0", runtime)->size(), 0U);
  }
  EXPECT_EQ(everything_at(port(0)), before);
  write_and_be_killed(address);
  EXPECT_GT(everything_at(port(0)).size(), before.size());
  ASSERT_TRUE(make_backend(address).has_value());
  EXPECT_EQ(everything_at(port(0)), before);
}

/// A server of somebody else's, with these options.
class RedisOfOthers : public testing::Test {
 protected:
  void SetUp() override { CAUSALCHECK_NEEDS_PROGRAM("redis-server", "redis-server"); }

  void start(const std::vector<std::string>& options) {
    ServerCommand command;
    command.name = "redis";
    command.folder = folder_.path();
    command.argv = {find_program("redis-server", "redis-server")->string(), "--port",
                    std::to_string(port_.number()), "--bind", "127.0.0.1"};
    command.argv.insert(command.argv.end(), options.begin(), options.end());
    auto server = Server::start(
        command, [this] { return ask({"PING"}) == "PONG"; }, 10s);
    ASSERT_TRUE(server.has_value()) << server.error().text;
    server_ = *std::move(server);
  }
  std::string ask(const RedisConnection::Words& request) {
    const auto answer = connection_.ask_one(request, RedisConnection::Clock::now() + 5s);
    return answer.has_value() ? std::string(answer->text()) : answer.error().text;
  }
  [[nodiscard]] std::string address() const {
    return "redis://127.0.0.1:" + std::to_string(port_.number());
  }
  [[nodiscard]] const std::string& folder() const { return folder_.path(); }

 private:
  TemporaryFolder folder_ = *TemporaryFolder::make("redis-test");
  Port port_ = *free_port();
  RedisConnection connection_{{{std::string(kLoopback), port_.number()}, {}}};
  std::unique_ptr<Server> server_{};
};

// What expires goes first, and it is full of what does not.
TEST_F(RedisOfOthers, KeepOurMessagesWhenTheyRemoveWhatExpires) {
  start({"--save", "", "--maxmemory", "3000000", "--maxmemory-policy", "volatile-lru"});
  for (int i = 0; i < 1500; ++i) {
    ask({"SET", "theirs:" + std::to_string(i), std::string(1000, 'x')});
  }
  const CampaignResult result = campaign_on(address(), 20);
  EXPECT_TRUE(result.found.empty()) << result.found[0].explanation;
  EXPECT_GT(result.summary.runs, 0U);
  EXPECT_EQ(result.declared.limit, "");
}

TEST_F(RedisOfOthers, AreRefusedWhenTheyRemoveAnything) {
  start({"--save", "", "--maxmemory", "3000000", "--maxmemory-policy", "allkeys-lfu"});
  const auto refused = make_backend(address());
  ASSERT_TRUE(refused.has_error());
  EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
  EXPECT_THAT(refused.error().text, HasSubstr("allkeys-lfu"));
  // Without a limit there is nothing to make room for.
  ask({"CONFIG", "SET", "maxmemory", "0"});
  EXPECT_TRUE(make_backend(address()).has_value());
}

TEST_F(RedisOfOthers, AreAskedInAnotherWayWhenTheyDoNotTell) {
  start({"--save", "", "--maxmemory", "3000000", "--maxmemory-policy", "allkeys-lru",
         "--rename-command", "INFO", ""});
  const auto refused = make_backend(address());
  ASSERT_TRUE(refused.has_error());
  EXPECT_THAT(refused.error().text, HasSubstr("allkeys-lru"));
}

TEST_F(RedisOfOthers, ThatTellNothingAreUsedAndItIsSaid) {
  start({"--save", "", "--rename-command", "INFO", "", "--rename-command", "CONFIG", ""});
  const auto used = make_backend(address());
  ASSERT_TRUE(used.has_value()) << used.error().text;
  const BackendDeclaration declared = (*used)->declare();
  EXPECT_THAT(declared.limit, HasSubstr("does not tell whether it removes keys"));
  EXPECT_THAT(declared.limit, HasSubstr("unknown command"));
  EXPECT_FALSE(declared.promises.offers.contains(Guarantee::kNoLostWrites));
}

// A server that cannot save refuses to write: nothing happened.
TEST_F(RedisOfOthers, ThatCannotSaveChangeNothing) {
  const std::string data = folder() + "/data";
  std::filesystem::create_directory(data);
  start({"--dir", data, "--save", "3600 1"});
  const auto backend = make_backend(address());
  ASSERT_TRUE(backend.has_value()) << backend.error().text;
  ASSERT_TRUE((*backend)->reset({"run", {"t"}}).has_value());
  SteadyRuntime runtime;
  const auto session = *(*backend)->open({0, "A", 1}, runtime, nullptr);
  std::filesystem::remove_all(data);
  ask({"BGSAVE"});
  while (ask({"INFO", "persistence"}).find("rdb_last_bgsave_status:err") == std::string::npos) {
    runtime.sleep_until(runtime.now() + 5ms);
  }
  const auto refused = session->commit({"t", "A1", false}, runtime.now() + 10s);
  ASSERT_TRUE(refused.has_error());
  EXPECT_EQ(refused.error().code, ErrorCode::kRejected) << refused.error().text;
  EXPECT_THAT(refused.error().text, HasSubstr("MISCONF"));
  ask({"CONFIG", "SET", "stop-writes-on-bgsave-error", "no"});
  EXPECT_EQ((*backend)->drain("t", "n0", runtime)->size(), 0U);
}

TEST_F(RedisSessions, GoOnAtTheReplicaThatTookOver) {
  begin("redis?replicas=2&failover=promote");
  const auto session = open(*redis);
  ASSERT_TRUE(commit(*session, "A1").has_value());
  const Result<void> crashed = redis->crash_and_restart("n0", runtime);
  ASSERT_TRUE(crashed.has_value()) << crashed.error().text;
  EXPECT_FALSE(redis->went_down().has_value());
  EXPECT_TRUE(commit(*session, "A2").has_error());  // the connection went with the old primary
  const auto later = open(*redis);
  const auto ack = commit(*later, "A3");
  ASSERT_TRUE(ack.has_value()) << ack.error().text;
  // The old one follows now.
  for (const char* node : {"n0", "n1", "n2"}) {
    const auto entries = redis->drain("t", node, runtime);
    ASSERT_TRUE(entries.has_value()) << entries.error().text;
    EXPECT_EQ(entries->back().payload, "A3") << node;
  }
}

TEST_F(RedisSessions, AreBehindAtAReplicaThatIsCutOff) {
  const auto replicated = std::make_unique<StartedRedis>(redis_settings_of("redis?replicas=1"));
  ASSERT_TRUE(replicated->reset({"test-run", {"t"}}).has_value());
  const auto writer = open(*replicated);
  const std::string start = replicated->server_logs().at(1).start_command;
  const auto at_replica = [&] {
    const std::size_t at = start.find("--port ") + 7;
    RedisConnection replica({*parse_endpoint(start.substr(at, start.find(' ', at) - at)), {}});
    const auto soon = RedisConnection::Clock::now() + 5s;
    const auto keys = replica.ask_one({"KEYS", "*:t:t"}, soon);
    if (keys.has_error() || keys->size() == 0) return std::int64_t{0};
    const std::string key(keys->at(0).text());
    const auto answer = replica.ask_one({"LLEN", key}, soon);
    return answer.has_value() ? answer->number() : -1;
  };
  ASSERT_TRUE(replicated->cut("n1").has_value());
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(commit(*writer, "A").has_value());
  EXPECT_EQ(at_replica(), 0);
  const Result<void> healed = replicated->heal("n1");
  ASSERT_TRUE(healed.has_value()) << healed.error().text;
  EXPECT_EQ(replicated->drain("t", "n1", runtime)->size(), 20U);
  EXPECT_EQ(at_replica(), 20);
}

TEST_F(RedisSessions, AreBehindAtAReplicaWhoseLinkIsSlow) {
  const auto replicated =
      std::make_unique<StartedRedis>(redis_settings_of("redis?replicas=1&read=replica"));
  ASSERT_TRUE(replicated->reset({"test-run", {"t"}}).has_value());
  const auto session = open(*replicated);
  ASSERT_TRUE(replicated->slow("n0", 1h).has_value());
  ASSERT_TRUE(commit(*session, "A").has_value());
  const auto found = [&] { return session->poll("t", runtime.now() + 5s).value().has_value(); };
  EXPECT_FALSE(found());
  ASSERT_TRUE(replicated->catch_up("n0").has_value());
  EXPECT_EQ(replicated->drain("t", "n1", runtime)->size(), 1U);
  EXPECT_TRUE(found());
}

TEST_F(RedisSessions, OutliveConnectionsThatAreReset) {
  begin("redis");
  TcpProxy proxy;
  ProxyLink& link = **proxy.add({std::string(kLoopback), 0}, *parse_endpoint(port(0)));
  RedisConnection connection({link.listens_on(), {}});
  const auto soon = [] { return RedisConnection::Clock::now() + 5s; };
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(connection.ask_one({"PING"}, soon()).has_value());
    link.end_connections(Ending::kReset);
    // A signal that ends the program would come here.
    EXPECT_TRUE(connection.ask_one({"PING"}, soon()).has_error());
  }
  ASSERT_TRUE(link.turn(LinkState::kDown).has_value());
  const auto refused = connection.ask_one({"PING"}, soon());
  ASSERT_TRUE(refused.has_error());
  EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
}

/// Whole runs.
class RedisRuns : public testing::Test {
 protected:
  void SetUp() override { CAUSALCHECK_NEEDS_PROGRAM("redis-server", "redis-server"); }

  /// Whether one of `runs` runs breaks `id`; none may break `never`.
  static bool some_run_breaks(const std::string& spec, Guarantee id, std::uint64_t runs,
                              std::vector<std::string> faults = {},
                              std::optional<Guarantee> never = std::nullopt) {
    auto backend = make_backend(spec);
    if (backend.has_error()) {
      ADD_FAILURE() << backend.error().text;
      return false;
    }
    Runner runner(*std::move(backend));
    PlanOptions options;
    options.faults = std::move(faults);
    for (std::uint64_t seed = 1; seed <= runs; ++seed) {
      const RunResult result = runner.run(draw_plan(options, seed));
      if (result.failure) {
        ADD_FAILURE() << "seed " << seed << ": " << result.failure->text;
        return false;
      }
      if (never) {
        EXPECT_NE(result.report[*never].answer, Answer::kBreaks) << "seed " << seed;
      }
      if (result.report[id].answer == Answer::kBreaks) return true;
    }
    return false;
  }

  static CampaignOptions options_of(const std::string& spec, std::uint64_t runs,
                                    std::vector<std::string> faults = {}) {
    CampaignOptions options;
    options.plan.backend = spec;
    options.plan.faults = std::move(faults);
    options.runs = runs;
    options.make_backend = [spec] { return make_backend(spec); };
    return options;
  }
};

TEST_F(RedisRuns, HoldAtThePrimary) {
  const CampaignResult result = run_campaign(options_of("redis", 30));
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  EXPECT_EQ(result.verdict.verdict, Verdict::kHolds) << result.verdict.why;
}

TEST_F(RedisRuns, UseNoConnectionToAServerThatIsGone) {
  const auto backend = make_backend("redis").value();
  Runner runner(*backend);
  SteadyRuntime runtime;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const RunResult run = runner.run(Plan{.seed = seed});
    ASSERT_FALSE(run.failure) << run.failure->text;
    EXPECT_EQ(run.report.counts.info + run.report.counts.fail, 0U);
    EXPECT_GT(run.report.counts.overlaps, 0U);
    ASSERT_TRUE(dynamic_cast<StartedRedis&>(*backend).crash_and_restart("n0", runtime));
  }
}

TEST_F(RedisRuns, GoBackWhenReadsGoToAnyOfThree) {
  EXPECT_TRUE(some_run_breaks("redis?replicas=2&read=any", Guarantee::kMonotonicReads, 3000, {},
                              Guarantee::kNoLostWrites));
}

// A delay strikes the connections of clients, and the links between the servers as well.
TEST_F(RedisRuns, AreDelayedBetweenTheServers) {
  Runner runner(make_backend("redis?replicas=1").value());
  PlanOptions options;
  options.faults = {"delay"};
  std::set<std::string> targets;
  for (std::uint64_t seed = 1; seed <= 30 && !targets.contains("n1"); ++seed) {
    const RunResult result = runner.run(draw_plan(options, seed));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    EXPECT_NE(result.report.verdict, Verdict::kBreaks) << "seed " << seed;
    for (const FaultWindow& window : runner.history().faults) targets.insert(window.target);
  }
  EXPECT_TRUE(targets.contains("n1")) << testing::PrintToString(targets);
}

TEST_F(RedisRuns, LoseWhatWasNotWritten) {
  EXPECT_TRUE(some_run_breaks("redis?appendonly=no", Guarantee::kNoLostWrites, 600, {"crash"}));
}

TEST_F(RedisRuns, LoseWhatAPrimaryTookThatWasCutOff) {
  EXPECT_TRUE(some_run_breaks("redis?replicas=2&failover=promote", Guarantee::kNoLostWrites, 600,
                              {"partition"}));
}

TEST_F(RedisRuns, KeepWhatWasWrittenThroughKillsAndStops) {
  CampaignOptions options = options_of("redis", 8, {"crash", "pause"});
  options.on_violation = OnViolation::kKeepGoing;
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  EXPECT_TRUE(result.found.empty()) << result.found[0].explanation;
}

TEST_F(RedisRuns, KeepTheirPromisesOnABadNetwork) {
  const std::vector<std::string> faults = {"delay", "drop-request", "drop-answer", "refuse",
                                           "reset", "truncate",     "partition",   "flip"};
  const CampaignResult result = run_campaign(options_of("redis", 30, faults));
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  EXPECT_TRUE(result.found.empty()) << result.found[0].explanation;
  for (const std::string& fault : faults) {
    EXPECT_GT(result.summary[*parse_fault_kind(fault)].hit, 0U) << fault;
  }
}

TEST_F(RedisRuns, KeepThroughALossOfPowerWhatWasSynced) {
  if (const auto lacks = LoopDisk::lacks()) GTEST_SKIP() << *lacks;
  EXPECT_TRUE(some_run_breaks("redis?disk=loop", Guarantee::kNoLostWrites, 200, {"power-loss"}));
  const CampaignResult kept =
      run_campaign(options_of("redis?disk=loop&appendfsync=always", 2, {"power-loss"}));
  EXPECT_FALSE(kept.failure.has_value()) << kept.failure->text;
  EXPECT_TRUE(kept.found.empty()) << kept.found[0].explanation;
}

TEST_F(RedisRuns, LeaveTheServersLogs) {
  const TemporaryFolder folder = *TemporaryFolder::make("redis-test");
  CampaignOptions options = options_of("redis?replicas=1&read=replica&lag=20", 20);
  options.out = folder.path();
  const CampaignResult result = run_campaign(options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
  ASSERT_FALSE(result.found.empty());
  for (const char* name : {"/servers/redis-n0.log", "/servers/redis-n1.log"}) {
    const auto log = read_file(result.found[0].folder + name);
    ASSERT_TRUE(log.has_value()) << log.error().text;
    EXPECT_THAT(*log, HasSubstr("--appendonly yes"));
    EXPECT_THAT(*log, HasSubstr("Ready to accept connections"));
  }
}

}  // namespace
}  // namespace causalcheck
