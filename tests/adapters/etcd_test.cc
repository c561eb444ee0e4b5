// etcd with nodes of its own and with nodes that run: what it declares, what it makes of answers,
// and a configuration that breaks beside ones that hold.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/stores/etcd/etcd_node.h"
#include "adapters/stores/etcd/etcd_settings.h"
#include "adapters/stores/etcd/loopback_cuts.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/server.h"
#include "checker/explain.h"
#include "harness/run/run.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/backend_powers.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/support/text/base64.h"
#include "tests/adapters/by_spec.h"
#include "tests/adapters/byte_server.h"
#include "tests/adapters/campaign_on.h"
#include "tests/adapters/far_deadline.h"
#include "tests/adapters/killed_writer.h"
#include "tests/adapters/needs_program.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

EtcdSettings settings_of(const std::string& spec) {
  return *read_etcd_settings(*parse_backend_url(spec));
}

TEST(EtcdSettings, RefuseWhatDoesNotFit) {
  EXPECT_THAT(refusal("etcd?nodes=2"), HasSubstr("nodes"));
  EXPECT_THAT(refusal("etcd?read=stale"), HasSubstr("read"));
  EXPECT_THAT(refusal("etcd://here"), HasSubstr("'here' is not HOST:PORT"));
  EXPECT_THAT(refusal("etcd://a:1,,b:2"), HasSubstr("'' is not HOST:PORT"));
  EXPECT_THAT(refusal("etcd://a:1?nodes=3"),
              HasSubstr("nodes= applies to servers that CausalCheck starts"));
  EXPECT_THAT(refusal("etcd?nodes=1&node=follower"), HasSubstr("needs more nodes"));
  EXPECT_THAT(refusal("etcd://a:1?node=follower"), HasSubstr("needs more nodes"));
}

TEST(EtcdSettings, TakeAddresses) {
  EXPECT_THAT(settings_of("etcd://a:1,b:2").authorities, ElementsAre("a:1", "b:2"));
  EXPECT_THAT(settings_of("etcd").authorities, IsEmpty());
}

TEST(EtcdSettings, ClaimALogWhateverIsOffered) {
  const Declaration linearizable = promises_of(settings_of("etcd"));
  const Declaration stale = promises_of(settings_of("etcd?read=serializable"));
  const Declaration feed = promises_of(settings_of("etcd?read=serializable&reads=feed"));
  EXPECT_EQ(linearizable.claims, stale.claims);
  EXPECT_EQ(linearizable.level, Level::kTotal);
  EXPECT_EQ(stale.level, Level::kTotal);
  EXPECT_TRUE(linearizable.offers.contains(Guarantee::kRealTime));
  EXPECT_TRUE(linearizable.offers.contains(Guarantee::kReadYourWrites));
  EXPECT_FALSE(stale.offers.contains(Guarantee::kMonotonicReads));
  EXPECT_TRUE(stale.offers.contains(Guarantee::kNoLostWrites));
  EXPECT_TRUE(feed.offers.contains(Guarantee::kTotal));
  EXPECT_FALSE(feed.offers.contains(Guarantee::kRealTime));
}

std::string http(int status, const std::string& body) {
  return "HTTP/1.1 " + std::to_string(status) +
         " Said\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

/// What a create makes of an answer: its revision, or the error.
std::string created(int status, const std::string& body) {
  ByteServer server({{http(status, body)}});
  EtcdNode node({server.authority(), {}});
  const Result<std::int64_t> answer = node.create("k", "v", kFar);
  if (answer.has_value()) return std::to_string(*answer);
  return std::string(to_string(answer.error().code));
}

TEST(EtcdNode, TellsWhatCertainlyDidNotHappenFromWhatMayHave) {
  EXPECT_EQ(created(200, R"({"header":{"revision":"7"},"succeeded":true})"), "7");
  EXPECT_EQ(created(400, R"({"error":"etcdserver: request is too large","code":3})"), "rejected");
  EXPECT_EQ(created(429, R"({"error":"etcdserver: too many requests","code":8})"), "rejected");
  EXPECT_EQ(created(429, R"({"code":8,"message":"etcdserver: too many requests"})"), "rejected");
  // Also said of a transaction that was applied.
  EXPECT_EQ(created(429, R"({"error":"etcdserver: mvcc: database space exceeded","code":8})"),
            "connection-lost");
  EXPECT_EQ(created(429, R"({"code":8,"message":"etcdserver: mvcc: database space exceeded"})"),
            "connection-lost");
  EXPECT_EQ(created(429, "slow down"), "connection-lost");
  EXPECT_EQ(created(408, R"({"error":"context canceled","code":1})"), "connection-lost");
  EXPECT_EQ(created(503, R"({"error":"etcdserver: request timed out","code":14})"),
            "connection-lost");
  EXPECT_EQ(created(504, ""), "connection-lost");
  EXPECT_EQ(created(500, "panic"), "connection-lost");
  EXPECT_EQ(created(200, "{"), "undecodable");
  EXPECT_EQ(created(200, "[]"), "undecodable");
  EXPECT_EQ(created(200, R"({"header":{"revision":7},"succeeded":true})"), "undecodable");
  EXPECT_EQ(created(200, R"({"succeeded":true})"), "undecodable");
  EXPECT_EQ(created(200, R"({"header":{"revision":"9"}})"), "undecodable");
}

// Up to 3.5 the text is in `error` as well, later in `message` alone.
TEST(EtcdNode, SaysWhatEtcdSays) {
  for (const char* body : {R"({"error":"etcdserver: user name is empty","code":3,"message":)"
                           R"("etcdserver: user name is empty"})",
                           R"({"code":3,"message":"etcdserver: user name is empty","details":[]})",
                           R"({"error":"etcdserver: user name is empty","code":3})"}) {
    ByteServer server({{http(400, body)}});
    EtcdNode node({server.authority(), {}});
    EXPECT_EQ(node.create("k", "v", kFar).error().text,
              server.authority() + ": etcdserver: user name is empty (400)");
  }
}

TEST(EtcdNode, SaysWhyItTakesNoWrites) {
  ByteServer newer({{http(503, R"({"health":"false","reason":"ALARM NOSPACE"})")}});
  EXPECT_EQ(EtcdNode({newer.authority(), {}}).healthy(kFar).error().text, "ALARM NOSPACE");
  ByteServer older({{http(503, R"({"health":"false"})"),
                     http(200, R"({"header":{"revision":"1"},"alarms":[{"memberID":"1",)"
                               R"("alarm":"NOSPACE"}]})")}});
  EXPECT_EQ(EtcdNode({older.authority(), {}}).healthy(kFar).error().text, "ALARM NOSPACE");
  ByteServer well({{http(200, R"({"health":"true"})")}});
  EXPECT_TRUE(EtcdNode({well.authority(), {}}).healthy(kFar).has_value());
}

// Somebody on the way sent it twice: the second one finds the key of the first.
TEST(EtcdNode, AKeyThatIsThereAlreadyHasTheRevisionOfItsCreation) {
  EXPECT_EQ(created(200, R"({"header":{"revision":"9"},"responses":[{"response_range":{"header":)"
                         R"({"revision":"9"},"kvs":[{"key":"aw==","create_revision":"4",)"
                         R"("mod_revision":"4","value":"dg=="}],"count":"1"}}]})"),
            "4");
}

TEST(EtcdNode, AsksForTheNewestKeyOfAPrefix) {
  ByteServer server({{http(200, R"({"header":{"revision":"9"}})")}});
  EtcdNode node({server.authority(), {}});
  EtcdRange range;
  range.prefix = "a/";
  range.serializable = true;
  range.newest_first = true;
  range.limit = 1;
  EXPECT_THAT(*node.range(range, kFar), IsEmpty());
  EXPECT_THAT(server.received(),
              AllOf(HasSubstr("POST /v3/kv/range "), HasSubstr(R"("key":"YS8=")"),
                    HasSubstr(R"("range_end":"YTA=")"), HasSubstr(R"("sort_target":"CREATE")"),
                    HasSubstr(R"("sort_order":"DESCEND")"), HasSubstr(R"("serializable":true)"),
                    HasSubstr(R"("limit":"1")")));
}

/// What a watch makes of the first batch that follows its creation.
Result<std::optional<std::vector<EtcdValue>>> watched(const std::string& batch) {
  ByteServer server({{http(200, "{\"result\":{\"created\":true}}\n" + batch + "\n")}});
  return EtcdNode({server.authority(), {}}).watch("a/", 4, kFar);
}

TEST(EtcdNode, AWatchBringsItsEventsOrNothingBehindACompaction) {
  const auto events = watched(R"({"result":{"events":[{"kv":{"key":"YS9r","value":"dg==",)"
                              R"("create_revision":"4","mod_revision":"4"}}]}})");
  ASSERT_TRUE(events.has_value() && events->has_value());
  ASSERT_EQ((*events)->size(), 1U);
  EXPECT_EQ((*events)->front().key, "a/k");
  EXPECT_EQ((*events)->front().revision, 4);

  const auto compacted = watched(R"({"result":{"canceled":true,"compact_revision":"7"}})");
  ASSERT_TRUE(compacted.has_value());
  EXPECT_FALSE(compacted->has_value());

  EXPECT_TRUE(watched(R"({"result":{"events":[{}]}})").has_error());
}

TEST(EtcdNode, ARangeWithAMalformedValueIsNoAnswer) {
  for (const char* kvs :
       {R"([{"key":"YQ==","value":"!","create_revision":"1","mod_revision":"1"}])",
        R"([{"key":"YQ==","value":"YQ=="}])", R"({})", R"([1])"}) {
    ByteServer server(
        {{http(200, R"({"header":{"revision":"9"},"kvs":)" + std::string(kvs) + "}")}});
    EtcdNode node({server.authority(), {}});
    const auto answer = node.range({"a/", false, false, 0, 0}, kFar);
    ASSERT_TRUE(answer.has_error()) << kvs;
    EXPECT_EQ(answer.error().code, ErrorCode::kUndecodable) << kvs;
  }
}

TEST(Base64, GoesBothWays) {
  for (const std::string bytes : {"", "a", "ab", "abc", "\xFF\x00\x10"}) {
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
  }
  std::string all_bytes;
  for (int byte = 0; byte < 256; ++byte) all_bytes += static_cast<char>(byte);
  EXPECT_EQ(from_base64(to_base64(all_bytes)), all_bytes);
  EXPECT_EQ(to_base64("ab"), "YWI=");
  EXPECT_EQ(from_base64("YW\xFF="), std::nullopt);
  EXPECT_EQ(from_base64("YW"), std::nullopt);
  EXPECT_EQ(from_base64("Y!I="), std::nullopt);
}

TEST(EtcdBackend, ANodeThatIsNotReachedGivesOneClearError) {
  std::string authority;
  { authority = ByteServer({}).authority(); }
  const auto made = make_backend("etcd://" + authority);
  ASSERT_TRUE(made.has_error());
  EXPECT_EQ(made.error().code, ErrorCode::kUnavailable);
  EXPECT_THAT(made.error().text, HasSubstr("etcd: " + authority));
}

/// One cluster of three nodes for all tests of it.
class EtcdCluster : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (find_program("etcd", "etcd-server").has_error()) return;
    // Each commit is synced by a majority: in memory, where nothing is lost by it here.
    ::setenv("TMPDIR", "/dev/shm", 0);
    auto made = make_backend("etcd");
    ASSERT_TRUE(made.has_value()) << made.error().text;
    started_ = made->release();
  }
  static void TearDownTestSuite() {
    delete started_;
    started_ = nullptr;
  }
  void SetUp() override { CAUSALCHECK_NEEDS_PROGRAM("etcd", "etcd-server"); }

  /// The same cluster by its address, with these settings.
  static std::string address(const std::string& settings) {
    return dynamic_cast<const OwnsServers&>(*started_).url() + settings;
  }
  static std::unique_ptr<Session> open(Backend& backend, Runtime& runtime) {
    return *backend.open({0, "A", 1}, runtime, nullptr);
  }

  static Backend* started_;
};
Backend* EtcdCluster::started_ = nullptr;

// The bar of the adapter: one flag flips the verdict.
TEST_F(EtcdCluster, SerializableReadsBreakAndLinearizableOnesHold) {
  const std::set<Guarantee> broken =
      broken_until(address("?read=serializable"), Guarantee::kReadYourWrites);
  EXPECT_THAT(broken, Contains(Guarantee::kReadYourWrites));
  EXPECT_THAT(broken, Not(Contains(Guarantee::kNoLostWrites)));
  const CampaignResult fresh = campaign_on(address(""), 20);
  for (const FoundViolation& found : fresh.found) ADD_FAILURE() << found.seed << found.sentence;
  EXPECT_EQ(fresh.verdict.verdict, Verdict::kHolds) << fresh.verdict.why;
}

TEST_F(EtcdCluster, KeepsItsPromisesOnABadNetwork) {
  auto backend = make_backend(address(""));
  ASSERT_TRUE(backend.has_value()) << backend.error().text;
  PlanOptions options;
  options.faults = {"drop-request", "drop-answer", "refuse", "reset", "truncate", "flip"};
  Runner runner(*std::move(backend));
  std::uint64_t hit = 0;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const RunResult result = runner.run(draw_plan(options, seed));
    ASSERT_FALSE(result.failure.has_value()) << result.failure->text;
    EXPECT_NE(result.report.verdict, Verdict::kBreaks) << explain(result.report, runner.history());
    for (const FaultCount& count : result.faults) hit += count.hit;
    EXPECT_NE(runner.network_log().find(", connection "), std::string::npos);
  }
  EXPECT_GT(hit, 5U);
}

TEST_F(EtcdCluster, AFollowerIsReadBehindWhatWasWrittenToTheLeaderAndNeverGoesBack) {
  const std::set<Guarantee> broken =
      broken_until(address("?read=serializable&node=follower"), Guarantee::kReadYourWrites);
  EXPECT_THAT(broken, Contains(Guarantee::kReadYourWrites));
  EXPECT_THAT(broken, Not(Contains(Guarantee::kMonotonicReads)));
}

TEST_F(EtcdCluster, AFeedHoldsAlsoWithSerializableReads) {
  const CampaignResult result = campaign_on(address("?read=serializable&reads=feed"), 2);
  for (const Guarantee id : {Guarantee::kTotal, Guarantee::kMonotonicReads, Guarantee::kDelivery,
                             Guarantee::kNoLostWrites}) {
    EXPECT_FALSE(broke(result, id)) << to_string(id);
  }
}

TEST_F(EtcdCluster, SlotsAreRevisionsOfAllTopicsFromTheStartOfTheRun) {
  const auto backend = *make_backend(address(""));
  SteadyRuntime runtime;
  ASSERT_TRUE(backend->reset({"slots", {"x", "y"}}).has_value());
  const auto session = open(*backend, runtime);
  EXPECT_EQ(session->commit({"x", "A1", false}, kFar)->slot, 0);
  EXPECT_EQ(session->commit({"y", "A2", false}, kFar)->slot, 1);
  EXPECT_EQ(session->commit({"x", "A3", true}, kFar)->slot, 2);
  const auto newest = *session->poll("x", kFar);
  ASSERT_TRUE(newest.has_value());
  EXPECT_EQ(newest->payload, "A3");
  EXPECT_TRUE(newest->is_delete);
  for (const std::string& node : backend->nodes()) {
    const auto drained = *backend->drain("x", node, runtime);
    ASSERT_EQ(drained.size(), 2U) << node;
    EXPECT_EQ(drained[1].slot, 2);
  }
  // Another process with the same run's id meets none of it.
  ASSERT_TRUE(backend->reset({"another", {"x"}}).has_value());
  EXPECT_THAT(*backend->drain("x", backend->nodes().front(), runtime), IsEmpty());
}

/// All keys of the store, and how each came to be.
std::vector<std::string> keys_at(const std::string& authority) {
  EtcdNode node({authority, {}});
  std::vector<std::string> keys;
  for (const char* folder : {"mine/", "causalcheck/"}) {
    for (const EtcdValue& value : *node.range({folder, false, false, 0, 0}, kFar)) {
      keys.push_back(value.key + "=" + value.value + "@" + std::to_string(value.revision));
    }
  }
  return keys;
}

TEST_F(EtcdCluster, LeavesTheKeysOfOthersAsTheyWere) {
  const std::string all = parse_backend_url(address(""))->address;
  const std::string first = all.substr(0, all.find(','));
  EtcdNode node({first, {}});
  ASSERT_TRUE(node.create("mine/a", "1", kFar).has_value());
  // One that only looks like ours, and a run that goes on.
  ASSERT_TRUE(node.create("causalcheck/settings/a", "2", kFar).has_value());
  ASSERT_TRUE(node.create("causalcheck/" + make_owner_mark() + "/run/t/0", "3", kFar).has_value());
  const std::vector<std::string> before = keys_at(first);
  ASSERT_EQ(before.size(), 3U);
  EXPECT_EQ(campaign_on("etcd://" + first, 2).summary.runs, 2U);
  EXPECT_EQ(keys_at(first), before);
  write_and_be_killed("etcd://" + first);
  EXPECT_EQ(keys_at(first).size(), 4U);
  EXPECT_EQ(campaign_on("etcd://" + first, 1).summary.runs, 1U);
  EXPECT_EQ(keys_at(first), before);
}

// The quota is checked when the transaction is applied, too, and that applies it all the same.
TEST_F(EtcdCluster, AWriteThatFillsTheStoreMayHaveHappened) {
  TemporaryFolder folder = *TemporaryFolder::make("etcd-full");
  const Port client = *free_port();
  const Port peer = *free_port();
  const std::string at = "http://127.0.0.1:" + std::to_string(client.number());
  const std::string among = "http://127.0.0.1:" + std::to_string(peer.number());
  ServerCommand command;
  command.name = "full";
  command.folder = folder.path();
  command.argv = {find_program("etcd", "etcd-server")->string(),
                  "--data-dir",
                  folder.path() + "/data",
                  "--listen-client-urls",
                  at,
                  "--advertise-client-urls",
                  at,
                  "--listen-peer-urls",
                  among,
                  "--initial-advertise-peer-urls",
                  among,
                  "--initial-cluster",
                  "default=" + among,
                  "--quota-backend-bytes",
                  "200000"};
  EtcdNode node({at.substr(7), {}});
  const auto server = Server::start(
      command, [&] { return node.healthy(1s).has_value(); }, 20s);
  ASSERT_TRUE(server.has_value()) << server.error().text;
  // Several at once: what passes the check before it is proposed together is over it together, and
  // some of it is applied all the same.
  std::vector<std::thread> clients;
  std::atomic<int> refused{0};
  for (int writer = 0; writer < 8; ++writer) {
    clients.emplace_back([&, writer] {
      for (int i = 0; i < 200; ++i) {
        const std::string key = "k/" + std::to_string(writer) + "/" + std::to_string(i) + "/";
        const auto made = node.create(key, std::string(2000, 'x'), kFar);
        if (made.has_value()) continue;
        EXPECT_EQ(outcome_of(made.error().code), Outcome::kInfo) << made.error().text;
        EXPECT_THAT(made.error().text, HasSubstr("database space exceeded"));
        ++refused;
        break;
      }
    });
  }
  for (std::thread& one : clients) one.join();
  EXPECT_EQ(refused, 8);
  const Result<void> full = node.healthy(kFar);
  ASSERT_TRUE(full.has_error());
  EXPECT_THAT(full.error().text, HasSubstr("NOSPACE"));
}

TEST_F(EtcdCluster, ANodeThatDiesLosesNothingAndIsStartedAgain) {
  SteadyRuntime runtime;
  ASSERT_TRUE(started_->reset({"crash", {"x"}}).has_value());
  {
    const auto session = open(*started_, runtime);
    ASSERT_TRUE(session->commit({"x", "A1", false}, kFar).has_value());
  }
  auto& power = dynamic_cast<Crashable&>(*started_);
  ASSERT_TRUE(power.crash_and_restart("n1", runtime).has_value());
  for (const std::string& node : started_->nodes()) {
    const auto drained = started_->drain("x", node, runtime);
    ASSERT_TRUE(drained.has_value()) << node << ": " << drained.error().text;
    EXPECT_EQ(drained->size(), 1U) << node;
  }
  EXPECT_EQ(dynamic_cast<const ReportsCrashes&>(*started_).went_down(), std::nullopt);
  EXPECT_EQ(power.crash_and_restart("n9", runtime).error().code, ErrorCode::kRejected);
}

TEST_F(EtcdCluster, ANodeThatIsCutOffAcknowledgesNothingAndAnswersStaleOnlyWhenAskedTo) {
  auto* const power = powers_of(*started_).partition;
  if (power == nullptr) {
    ASSERT_EQ(std::getenv("CAUSALCHECK_CI"), nullptr) << "no partition although this is CI";
    GTEST_SKIP() << "no partition here: it needs root, nft (package nftables) and its kernel";
  }
  SteadyRuntime runtime;
  ASSERT_TRUE(started_->reset({"cut", {"x"}}).has_value());
  const auto session = open(*started_, runtime);
  ASSERT_TRUE(session->commit({"x", "A1", false}, kFar).has_value());
  ASSERT_TRUE(power->cut("n1").has_value());
  // Its client port is open all the same.
  const std::string all = parse_backend_url(address(""))->address;
  EtcdNode cut_off({all.substr(0, all.find(',')), {}});
  EXPECT_TRUE(cut_off.leads(kFar).has_value());
  const auto created = cut_off.create("causalcheck/cut/of/its/own", "v", 1s);
  ASSERT_TRUE(created.has_error());
  EXPECT_EQ(outcome_of(created.error().code), Outcome::kInfo) << created.error().text;
  EXPECT_TRUE(cut_off.range({"causalcheck/cut/x/", true, false, 0, 0}, kFar).has_value());
  EXPECT_TRUE(cut_off.range({"causalcheck/cut/x/", false, false, 0, 0}, 500ms).has_error());
  ASSERT_TRUE(power->heal("n1").has_value());
  const auto drained = started_->drain("x", "n1", runtime);
  ASSERT_TRUE(drained.has_value()) << drained.error().text;
  EXPECT_EQ(drained->size(), 1U);
}

bool has_table(const std::string& name) {
  const std::string command = "nft list tables 2>&1";
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> out(::popen(command.c_str(), "r"), &::pclose);
  std::string text;
  std::array<char, 4096> bytes{};
  while (const std::size_t got = std::fread(bytes.data(), 1, bytes.size(), out.get())) {
    text.append(bytes.data(), got);
  }
  return text.find(name + "\n") != std::string::npos;
}

TEST(LoopbackCuts, TheirTableGoesWithThem) {
  auto cuts = LoopbackCuts::make({{65001, 7311}, {65002, 7312}});
  if (cuts.has_error()) {
    ASSERT_EQ(std::getenv("CAUSALCHECK_CI"), nullptr) << cuts.error().text;
    GTEST_SKIP() << cuts.error().text;
  }
  const std::string table = (*cuts)->table();
  ASSERT_TRUE((*cuts)->cut(1).has_value());
  EXPECT_TRUE(has_table(table));
  cuts->reset();
  EXPECT_FALSE(has_table(table));
}

// Nobody is left to remove the table then.
TEST(LoopbackCuts, TheirTableGoesWithAProcessThatIsKilled) {
  if (const auto cuts = LoopbackCuts::make({{65001, 7311}, {65002, 7312}}); cuts.has_error()) {
    GTEST_SKIP() << cuts.error().text;
  }
  std::array<int, 2> pipe{};
  ASSERT_EQ(::pipe(pipe.data()), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    const auto cuts = LoopbackCuts::make({{65001, 7311}, {65002, 7312}});
    const std::string table = cuts.has_value() ? (*cuts)->table() : "none";
    if (::write(pipe[1], table.data(), table.size()) < 0) ::_exit(1);
    while (true) ::pause();
  }
  std::array<char, 100> bytes{};
  const ssize_t got = ::read(pipe[0], bytes.data(), bytes.size());
  ASSERT_GT(got, 0);
  const std::string table(bytes.data(), static_cast<std::size_t>(got));
  EXPECT_TRUE(has_table(table));
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  for (int i = 0; i < 500 && has_table(table); ++i) ::poll(nullptr, 0, 10);
  EXPECT_FALSE(has_table(table));
  ::close(pipe[0]);
  ::close(pipe[1]);
}

TEST(LoopbackCuts, WhatNftRefusesIsAnError) {
  auto cuts = LoopbackCuts::make({{65001, 7311}, {65002, 7312}});
  if (cuts.has_error()) GTEST_SKIP() << cuts.error().text;
  // A peer that is none has no chain.
  const Result<void> healed = (*cuts)->heal(7);
  ASSERT_TRUE(healed.has_error());
  EXPECT_THAT(healed.error().text, HasSubstr("nft refuses"));
  EXPECT_TRUE((*cuts)->heal(1).has_value());
}

}  // namespace
}  // namespace causalcheck
