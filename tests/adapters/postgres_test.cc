#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <libpq-fe.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/stores/postgres/postgres_found.h"
#include "adapters/stores/postgres/postgres_servers.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/server.h"
#include "harness/run/run.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/reports_crashes.h"
#include "harness/store/server_logs.h"
#include "harness/support/files/files.h"
#include "harness/support/files/temporary_folder.h"
#include "harness/workload/plan/plan.h"
#include "tests/adapters/far_deadline.h"
#include "tests/adapters/killed_writer.h"
#include "tests/adapters/needs_program.h"
#include "tests/plain_runtime.h"

namespace causalcheck {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::string postgres_refusal(const std::string& spec) {
  const auto settings = read_postgres_settings(*parse_backend_url(spec));
  EXPECT_TRUE(settings.has_error()) << spec << " was taken";
  return settings.has_error() ? settings.error().text : "";
}

GuaranteeSet postgres_offers(const std::string& spec) {
  return promises_of(*read_postgres_settings(*parse_backend_url(spec))).offers;
}

TEST(PostgresSettings, RefusesWhatCannotBe) {
  EXPECT_THAT(postgres_refusal("postgres:?read=any&standby=0"), HasSubstr("leave it out"));
  EXPECT_THAT(postgres_refusal("postgres:?lag=5"), HasSubstr("add standby=1"));
  EXPECT_THAT(postgres_refusal("postgres:?synchronous_commit=maybe"), HasSubstr("remote_apply"));
  EXPECT_THAT(postgres_refusal("postgres://h:1/d?standby=1"),
              HasSubstr("standby= applies to servers that CausalCheck starts"));
  EXPECT_THAT(postgres_refusal("postgres://h:1?read=standby"), HasSubstr("HOST:PORT,HOST:PORT"));
  EXPECT_THAT(postgres_refusal("postgres://h:0"), HasSubstr("'0' is not a port"));
  EXPECT_THAT(postgres_refusal("postgres://h:x"), HasSubstr("'x' is not a port"));
  EXPECT_THAT(postgres_refusal("postgres://a:1,b:1,c:1"), HasSubstr("more than two"));
  EXPECT_THAT(postgres_refusal("postgres://:1"), HasSubstr("no host"));
}

TEST(PostgresSettings, AreTheSameByTheAddressOfServersThatWereStarted) {
  const auto started = *read_postgres_settings(
      *parse_backend_url("postgres:?reads=feed&read=any&synchronous_commit=remote_write"));
  BackendUrl url = url_of(started);
  url.address = "a:1,b:1";
  const auto given = *read_postgres_settings(*parse_backend_url(to_string(url)));
  EXPECT_EQ(given.reads, started.reads);
  EXPECT_EQ(given.read, started.read);
  EXPECT_EQ(given.commit, started.commit);
}

TEST(PostgresSettings, APasswordInTheAddressIsRefusedAndNotRepeated) {
  const std::string said = postgres_refusal("postgres://me:secret@h:1/d");
  EXPECT_THAT(said, HasSubstr("PGPASSWORD"));
  EXPECT_THAT(said, Not(HasSubstr("secret")));
}

TEST(PostgresSettings, ReadsAnAddress) {
  const auto settings = *read_postgres_settings(*parse_backend_url("postgres://me@a:1,b/d"));
  ASSERT_EQ(settings.addresses.size(), 2U);
  EXPECT_EQ(settings.addresses[0].host, "a");
  EXPECT_EQ(settings.addresses[0].port, "1");
  EXPECT_EQ(settings.addresses[1].host, "b");
  EXPECT_EQ(settings.addresses[1].port, "5432");
  EXPECT_EQ(settings.addresses[1].user, "me");
  EXPECT_EQ(settings.addresses[1].database, "d");
}

// docs/reference/stores.md has the table.
TEST(PostgresSettings, OffersWhatTheServersAreDocumentedToGive) {
  const GuaranteeSet everything = postgres_offers("postgres");
  EXPECT_TRUE(everything.contains(Guarantee::kNoLostWrites));
  EXPECT_TRUE(everything.contains(Guarantee::kRealTime));
  EXPECT_EQ(postgres_offers("postgres:?synchronous_commit=local"), everything);
  EXPECT_EQ(postgres_offers("postgres:?read=standby&synchronous_commit=remote_apply"), everything);
  EXPECT_EQ(postgres_offers("postgres:?failover=promote"), everything);

  const GuaranteeSet after_a_loss{Guarantee::kOutcome, Guarantee::kIntegrity};
  EXPECT_EQ(postgres_offers("postgres:?synchronous_commit=off"), after_a_loss);
  EXPECT_EQ(postgres_offers("postgres:?failover=promote&sync_state=async"), after_a_loss);
  EXPECT_EQ(postgres_offers("postgres:?failover=promote&synchronous_commit=local"), after_a_loss);
  EXPECT_EQ(postgres_offers("postgres:?fsync=off"), GuaranteeSet{Guarantee::kOutcome});
  // What the standby has written outlives it, and not its system.
  EXPECT_EQ(postgres_offers("postgres:?failover=promote&synchronous_commit=remote_write"),
            everything);
  EXPECT_EQ(postgres_offers("postgres:?failover=promote&synchronous_commit=remote_write&disk=loop"),
            after_a_loss);
  EXPECT_EQ(postgres_offers("postgres:?failover=promote&disk=loop"), everything);

  const GuaranteeSet standby = postgres_offers("postgres:?read=standby");
  EXPECT_FALSE(standby.contains(Guarantee::kReadYourWrites));
  EXPECT_TRUE(standby.contains(Guarantee::kMonotonicReads));
  const GuaranteeSet both = postgres_offers("postgres:?read=any&synchronous_commit=remote_apply");
  EXPECT_TRUE(both.contains(Guarantee::kReadYourWrites));
  EXPECT_FALSE(both.contains(Guarantee::kMonotonicReads));
  EXPECT_FALSE(both.contains(Guarantee::kCausal));
  // A feed reads by position, wherever.
  EXPECT_TRUE(postgres_offers("postgres:?read=any&reads=feed").contains(Guarantee::kTotal));
}

// A word of a command line that follows `key`.
std::string word_after(const std::string& text, const std::string& key) {
  const std::size_t at = text.find(key);
  if (at == std::string::npos) return "";
  const std::size_t begin = at + key.size();
  return text.substr(begin, text.find_first_not_of("0123456789", begin) - begin);
}

// Another program that works in the same database.
class Stranger {
 public:
  explicit Stranger(const std::string& port, const std::string& database = "postgres")
      : connection_(PQconnectdb(
            ("host=127.0.0.1 user=postgres dbname=" + database + " port=" + port).c_str())) {
    EXPECT_EQ(PQstatus(connection_), CONNECTION_OK) << PQerrorMessage(connection_);
  }
  ~Stranger() { PQfinish(connection_); }
  Stranger(const Stranger&) = delete;
  Stranger& operator=(const Stranger&) = delete;

  // The first column of the first row.
  std::string ask(const std::string& sql) {
    PGresult* const result = PQexec(connection_, sql.c_str());
    const ExecStatusType status = PQresultStatus(result);
    EXPECT_TRUE(status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK)
        << sql << ": " << PQerrorMessage(connection_);
    std::string answer = PQntuples(result) > 0 ? PQgetvalue(result, 0, 0) : "";
    PQclear(result);
    return answer;
  }

 private:
  PGconn* connection_;
};

// A primary and its standby, which all tests share.
class PostgresServerTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (find_postgres_programs().has_error()) return;
    auto made = make_backend("postgres:?read=any&synchronous_commit=remote_apply");
    ASSERT_TRUE(made.has_value()) << made.error().text;
    started_ = std::move(*made).release();
  }
  static void TearDownTestSuite() { delete std::exchange(started_, nullptr); }

  void SetUp() override {
    if (const auto programs = find_postgres_programs(); programs.has_error()) {
      if (std::getenv("CAUSALCHECK_CI") != nullptr) FAIL() << programs.error().text;
      GTEST_SKIP() << programs.error().text;
    }
    ASSERT_NE(started_, nullptr);
    ASSERT_TRUE(started_->reset({"run", {"x", "y"}}).has_value());
  }

  static std::string port(std::size_t server) {
    const auto logs = dynamic_cast<OwnsServers&>(*started_).server_logs();
    return word_after(logs.at(server).start_command, "-c port=");
  }
  static std::string address() { return "postgres://postgres@127.0.0.1:" + port(0); }

  static std::unique_ptr<Backend> connect(const std::string& spec) {
    auto made = make_backend(spec);
    EXPECT_TRUE(made.has_value()) << made.error().text;
    return made.has_value() ? *std::move(made) : nullptr;
  }
  static std::unique_ptr<Session> open(Backend& backend, Runtime& runtime) {
    auto session = backend.open({0, "A", 1}, runtime, nullptr);
    EXPECT_TRUE(session.has_value());
    return *std::move(session);
  }
  static std::vector<std::string> drained(Backend& backend, std::string_view node = "primary") {
    SteadyRuntime runtime;
    std::vector<std::string> lines;
    const auto answer = backend.drain("x", node, runtime);
    EXPECT_TRUE(answer.has_value()) << answer.error().text;
    for (const Entry& entry : *answer) {
      lines.push_back(std::to_string(*entry.slot) + ":" + entry.payload);
    }
    return lines;
  }

  static Backend* started_;
};

Backend* PostgresServerTest::started_ = nullptr;

/// Runs seeds 1, 2, ... until a guarantee of `wanted` has broken, at most `runs` of them: all that
/// broke.
GuaranteeSet broken(Backend& backend, const std::string& fault, Guarantee wanted,
                    std::uint64_t runs) {
  PlanOptions options;
  options.backend = "postgres";
  options.clients = 6;
  if (!fault.empty()) options.faults = {fault};
  Runner runner(backend);
  GuaranteeSet reported;
  for (std::uint64_t seed = 1; seed <= runs && !reported.contains(wanted); ++seed) {
    const RunResult result = runner.run(draw_plan(options, seed));
    EXPECT_FALSE(result.failure.has_value()) << result.failure->text;
    if (result.failure) break;
    for (const Guarantee id : all_guarantees()) {
      if (result.report[id].answer == Answer::kBreaks) reported.insert(id);
    }
  }
  return reported;
}

// All relations and schemas of the database, the rows of ours, the settings and the roles.
std::string everything(Stranger& other) {
  return other.ask(
             "SELECT string_agg(oid || ' ' || relname || ' ' || relfilenode, ' ' ORDER BY oid) "
             "FROM pg_class"
             " WHERE relnamespace NOT IN (SELECT oid FROM pg_namespace WHERE nspname ~ '^pg_')") +
         other.ask("SELECT string_agg(nspname, ' ' ORDER BY oid) FROM pg_namespace") +
         other.ask("SELECT string_agg(name || setting, ' ' ORDER BY name) FROM pg_file_settings") +
         other.ask("SELECT string_agg(rolname, ' ' ORDER BY oid) FROM pg_roles");
}

TEST_F(PostgresServerTest, LeavesADatabaseAsItWas) {
  Stranger(port(0)).ask("CREATE DATABASE theirs");
  Stranger other(port(0), "theirs");
  other.ask("CREATE TABLE mine AS SELECT 7 AS seven");
  // Names that only look like ours, and a run that goes on.
  other.ask("CREATE TABLE causalcheck_runs (of_another_kind text)");
  other.ask("CREATE TABLE causalcheck_monthly_runs (of_another_kind text)");
  other.ask("CREATE TABLE causalcheck_" + make_owner_mark() + "_runs (run text)");
  const std::string before = everything(other);
  const std::string there = address() + "/theirs";
  SteadyRuntime runtime;
  {
    const auto backend = connect(there);
    ASSERT_TRUE(backend->reset({"first", {"x"}}).has_value());
    ASSERT_TRUE(open(*backend, runtime)->commit({"x", "A1", false}, kFar).has_value());
    EXPECT_THAT(drained(*backend), ElementsAre("0:A1"));
    ASSERT_TRUE(backend->reset({"second", {"x"}}).has_value());
    EXPECT_THAT(drained(*backend), IsEmpty());
    EXPECT_NE(everything(other), before);
  }
  EXPECT_EQ(everything(other), before);
  write_and_be_killed(there);
  EXPECT_NE(everything(other), before);
  connect(there).reset();
  EXPECT_EQ(everything(other), before);
  EXPECT_EQ(other.ask("SELECT seven FROM mine"), "7");
}

TEST_F(PostgresServerTest, RefusesServersInTheWrongRole) {
  const auto wrong_way_round = make_backend("postgres://postgres@127.0.0.1:" + port(1) +
                                            ",127.0.0.1:" + port(0) + "/postgres");
  ASSERT_TRUE(wrong_way_round.has_error());
  EXPECT_THAT(wrong_way_round.error().text, HasSubstr("is that of a standby"));
  const auto no_standby = make_backend(address() + ",127.0.0.1:" + port(0) + "/postgres");
  ASSERT_TRUE(no_standby.has_error());
  EXPECT_THAT(no_standby.error().text, HasSubstr("not a standby"));
}

// What a role, or a pooler, has for a default does not decide what is tested.
TEST_F(PostgresServerTest, ACommitBringsItsOwnSettings) {
  Stranger other(port(0));
  other.ask("CREATE ROLE odd SUPERUSER LOGIN");
  other.ask("ALTER ROLE odd SET synchronous_commit = off");
  other.ask("ALTER ROLE odd SET client_min_messages = error");
  other.ask("ALTER ROLE odd SET default_transaction_isolation = serializable");
  const auto backend =
      connect("postgres://odd@127.0.0.1:" + port(0) + "/postgres?synchronous_commit=remote_apply");
  ASSERT_TRUE(backend->reset({"odd", {"x"}}).has_value());
  auto& pausable = dynamic_cast<Pausable&>(*started_);
  SteadyRuntime runtime;
  const auto session = open(*backend, runtime);
  ASSERT_TRUE(session->commit({"x", "A1", false}, kFar).has_value());
  ASSERT_TRUE(pausable.pause("standby").has_value());
  std::optional<Result<Ack>> answer;
  std::thread client([&] { answer = session->commit({"x", "A2", false}, runtime.now() + kFar); });
  const std::string waiting =
      "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity"
      " WHERE wait_event = 'SyncRep' AND usename = 'odd'";
  // It waits, and its client hears that it was told not to.
  while (other.ask(waiting) == "0") std::this_thread::sleep_for(milliseconds(1));
  client.join();
  EXPECT_TRUE(pausable.resume("standby").has_value());
  ASSERT_TRUE(answer->has_error());
  EXPECT_THAT(answer->error().text, HasSubstr("might not have been replicated"));
}

/// PgBouncer in front of a server, each transaction of a client on another connection to it.
class Pooler {
 public:
  Pooler(const std::string& server, const std::string& mode) {
    const std::string file = folder_.path() + "/pgbouncer.ini";
    const std::string text =
        "[databases]\n* = host=127.0.0.1 port=" + server +
        " user=postgres\n[pgbouncer]\nlisten_addr=127.0.0.1\nunix_socket_dir=\n"
        "auth_type=any\nserver_round_robin=1\npool_mode=" +
        mode + "\nlisten_port=" + std::to_string(port_.number()) + "\n";
    EXPECT_TRUE(write_file_atomically(file, text).has_value());
    // It refuses to be run by root.
    const std::string user = ::geteuid() == 0 ? "postgres" : "";
    EXPECT_TRUE(give_to(folder_.path(), user).has_value());
    const std::string program = *find_program("pgbouncer", "pgbouncer");
    ServerCommand command{"pgbouncer", {program, file}, folder_.path(), user};
    auto started = Server::start(
        command,
        [this] {
          PGconn* const connection = PQconnectdb(("host=127.0.0.1 user=postgres dbname=postgres"
                                                  " sslmode=disable port=" +
                                                  std::to_string(port_.number()))
                                                     .c_str());
          const bool there = PQstatus(connection) == CONNECTION_OK;
          PQfinish(connection);
          return there;
        },
        std::chrono::seconds(20));
    EXPECT_TRUE(started.has_value()) << started.error().text;
    if (started.has_value()) server_ = *std::move(started);
  }
  [[nodiscard]] std::string address() const {
    return "postgres://postgres@127.0.0.1:" + std::to_string(port_.number()) + "/postgres";
  }

 private:
  TemporaryFolder folder_ = *TemporaryFolder::make("pgbouncer-test");
  Port port_ = *free_port();
  std::unique_ptr<Server> server_{};
};

TEST_F(PostgresServerTest, APoolerChangesNothingOfWhatIsAskedFor) {
  CAUSALCHECK_NEEDS_PROGRAM("pgbouncer", "pgbouncer");
  const Pooler pooler(port(0), "transaction");
  const auto backend = connect(pooler.address() + "?synchronous_commit=remote_apply");
  ASSERT_NE(backend, nullptr);
  EXPECT_EQ(broken(*backend, "", Guarantee::kNoLostWrites, 3), GuaranteeSet());
  // The commit waits for the standby, as it was asked to.
  ASSERT_TRUE(backend->reset({"pooled", {"x"}}).has_value());
  auto& pausable = dynamic_cast<Pausable&>(*started_);
  ASSERT_TRUE(pausable.pause("standby").has_value());
  SteadyRuntime runtime;
  const auto waits =
      open(*backend, runtime)->commit({"x", "A1", false}, runtime.now() + milliseconds(1500));
  EXPECT_TRUE(pausable.resume("standby").has_value());
  ASSERT_TRUE(waits.has_error());
  EXPECT_EQ(waits.error().code, ErrorCode::kDeadline) << waits.error().text;
  const auto local = connect(pooler.address() + "?synchronous_commit=local");
  ASSERT_TRUE(local->reset({"local", {"x"}}).has_value());
  ASSERT_TRUE(pausable.pause("standby").has_value());
  const auto at_once = open(*local, runtime)->commit({"x", "A1", false}, runtime.now() + kFar);
  EXPECT_TRUE(pausable.resume("standby").has_value());
  EXPECT_TRUE(at_once.has_value()) << at_once.error().text;
}

TEST_F(PostgresServerTest, APoolerWithoutTransactionsIsRefused) {
  CAUSALCHECK_NEEDS_PROGRAM("pgbouncer", "pgbouncer");
  const Pooler pooler(port(0), "statement");
  const auto refused = make_backend(pooler.address());
  ASSERT_TRUE(refused.has_error());
  EXPECT_THAT(refused.error().text, HasSubstr("cannot bring its own settings"));
}

TEST_F(PostgresServerTest, CountsAStandbyAsSynchronousOnlyWhenCommitsWaitForIt) {
  const std::string both = address() + ",127.0.0.1:" + port(1) +
                           "/postgres?read=standby&synchronous_commit=remote_apply";
  Stranger other(port(0));
  // With these names the standby is in this state; then, whether everything is offered there.
  const auto offers_all = [&](const std::string& names, const std::string& state) {
    other.ask("ALTER SYSTEM SET synchronous_standby_names = '" + names + "'");
    other.ask("SELECT pg_reload_conf()");
    const std::string now =
        "SELECT current_setting('synchronous_standby_names') || sync_state FROM "
        "pg_stat_replication";
    while (other.ask(now) != names + state) std::this_thread::sleep_for(milliseconds(1));
    const BackendDeclaration declared = connect(both)->declare();
    const bool all = declared.promises.offers == all_judged(declared.promises);
    EXPECT_EQ(declared.limit.empty(), all) << declared.limit;
    return all;
  };
  EXPECT_FALSE(offers_all("somebody", "async"));
  EXPECT_FALSE(offers_all("ANY 1 (walreceiver, somebody)", "quorum"));
  EXPECT_TRUE(offers_all("ANY 1 (walreceiver)", "quorum"));
  EXPECT_TRUE(offers_all("FIRST 1 (walreceiver, somebody)", "sync"));
  EXPECT_FALSE(offers_all("", "async"));
  EXPECT_TRUE(offers_all("*", "sync"));
}

TEST(PostgresFound, CommitsWaitForWhoeverSyncStateSays) {
  const std::vector<PostgresStandby> list = {{"a", "sync"}, {"b", "potential"}, {"c", "async"}};
  EXPECT_TRUE(waits_for("FIRST 1 (a, b)", list, "a"));
  EXPECT_FALSE(waits_for("FIRST 1 (a, b)", list, "b"));
  EXPECT_FALSE(waits_for("FIRST 1 (a, b)", list, "c"));
  EXPECT_FALSE(waits_for("FIRST 1 (a, b)", list, "d"));
  EXPECT_FALSE(waits_for("FIRST 1 (a, b)", list, std::nullopt)) << "it may be any of them";
  EXPECT_TRUE(waits_for("a", {{"a", "sync"}}, std::nullopt));
  EXPECT_FALSE(waits_for("a", {}, std::nullopt));
  EXPECT_FALSE(waits_for("a", {{"a", ""}}, "a")) << "it is not shown";
  const std::vector<PostgresStandby> any = {{"a", "quorum"}, {"b", "quorum"}};
  EXPECT_FALSE(waits_for("ANY 1 (a, b)", any, "a"));
  EXPECT_TRUE(waits_for("ANY 2 (a, b)", any, "a"));
  EXPECT_FALSE(waits_for("ANY 2 (a, b, c)", any, "a")) << "c may come";
  EXPECT_FALSE(waits_for("ANY 1 (*)", any, "a"));
  // Of two with one name nobody knows which is read.
  EXPECT_FALSE(waits_for("a", {{"a", "sync"}, {"a", "potential"}}, "a"));
}

TEST(PostgresFound, AStandbysNameIsThatOfItsConnection) {
  EXPECT_EQ(name_of_standby("host=p application_name=b"), "b");
  EXPECT_EQ(name_of_standby("host=p fallback_application_name=c"), "c");
  EXPECT_EQ(name_of_standby("host=p application_name=b fallback_application_name=c"), "b");
  EXPECT_EQ(name_of_standby("host=p"), "walreceiver");
  EXPECT_EQ(name_of_standby(""), std::nullopt);
}

TEST_F(PostgresServerTest, AConnectionThatDiesBeforeTheCommitIsSentLeavesNoDoubt) {
  const auto backend = connect(address() + "/postgres");
  ASSERT_TRUE(backend->reset({"run-2", {"x"}}).has_value());
  Stranger other(port(0));
  // Where in a commit the server ends the session: after how many yields, and what that means.
  const auto killed_at = [&](std::uint64_t yield) {
    PlainRuntime runtime;
    const auto session = open(*backend, runtime);
    EXPECT_TRUE(session->commit({"x", "before", false}, kFar).has_value());
    const std::uint64_t first = runtime.yields;
    runtime.on_yield = [&] {
      if (runtime.yields != first + yield) return;
      other.ask(
          "SELECT count(pg_terminate_backend(pid, 5000)) FROM pg_stat_activity"
          " WHERE application_name = 'causalcheck'");
    };
    const Result<Ack> answer = session->commit({"x", "struck", false}, kFar);
    EXPECT_TRUE(answer.has_error());
    return answer.has_error() ? answer.error().code : ErrorCode::kRejected;
  };
  EXPECT_EQ(killed_at(3), ErrorCode::kUnavailable);     // begun
  EXPECT_EQ(killed_at(4), ErrorCode::kConnectionLost);  // all but the COMMIT has been answered
  EXPECT_THAT(drained(*backend), ElementsAre("0:before", "1:before"));
}

// A server that stops waiting for its standby says so in a warning and acknowledges all the same.
TEST_F(PostgresServerTest, AWarningInPlaceOfTheStandbysAnswerIsNoAcknowledgement) {
  auto& pausable = dynamic_cast<Pausable&>(*started_);
  ASSERT_TRUE(pausable.pause("standby").has_value());
  SteadyRuntime runtime;
  std::optional<Result<Ack>> answer;
  std::thread client([&] {
    answer = open(*started_, runtime)->commit({"x", "A1", false}, runtime.now() + kFar);
  });
  Stranger other(port(0));
  const std::string waiting =
      "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity"
      // A vacuum that the server begins by itself would wait as well.
      " WHERE wait_event = 'SyncRep' AND application_name = 'causalcheck'";
  while (other.ask(waiting) == "0") std::this_thread::sleep_for(milliseconds(1));
  client.join();
  EXPECT_TRUE(pausable.resume("standby").has_value());
  ASSERT_TRUE(answer->has_error());
  EXPECT_EQ(answer->error().code, ErrorCode::kConnectionLost);
  EXPECT_THAT(answer->error().text, HasSubstr("might not have been replicated"));
  EXPECT_THAT(drained(*started_, "standby"), ElementsAre("0:A1"));
}

TEST_F(PostgresServerTest, APausedServerHoldsNobodyUp) {
  auto& pausable = dynamic_cast<Pausable&>(*started_);
  SteadyRuntime runtime;
  const auto session = open(*started_, runtime);
  const auto soon = [&] { return runtime.now() + milliseconds(100); };
  for (int i = 0; i < 2; ++i) {  // at the standby, at the primary
    ASSERT_TRUE(session->poll("x", runtime.now() + kFar).has_value());
  }
  ASSERT_TRUE(session->commit({"x", "A1", false}, runtime.now() + kFar).has_value());
  ASSERT_TRUE(pausable.pause("primary").has_value());
  ASSERT_TRUE(pausable.pause("standby").has_value());
  const auto polled = session->poll("x", soon());
  const auto committed = session->commit({"x", "A2", false}, soon());
  EXPECT_TRUE(pausable.resume("primary").has_value());
  EXPECT_TRUE(pausable.resume("standby").has_value());
  ASSERT_TRUE(polled.has_error());
  EXPECT_EQ(polled.error().code, ErrorCode::kDeadline);
  ASSERT_TRUE(committed.has_error());
  EXPECT_EQ(committed.error().code, ErrorCode::kUnavailable);  // its COMMIT was never sent
  EXPECT_THAT(drained(*started_), ElementsAre("0:A1"));
}

TEST_F(PostgresServerTest, TheStandbyShowsACommitBeforeThePrimaryDoes) {
  const GuaranteeSet reported = broken(*started_, "", Guarantee::kMonotonicReads, 2000);
  EXPECT_TRUE(reported.contains(Guarantee::kMonotonicReads));
  EXPECT_FALSE(reported.contains(Guarantee::kReadYourWrites));
  EXPECT_FALSE(reported.contains(Guarantee::kNoLostWrites));
}

TEST_F(PostgresServerTest, TheStandbyTakesOverAndTheNextRunHasANewOne) {
  const auto backend = connect("postgres:?failover=promote");
  auto& crashable = dynamic_cast<Crashable&>(*backend);
  SteadyRuntime runtime;
  for (const char* run : {"first", "second"}) {
    ASSERT_TRUE(backend->reset({run, {"x"}}).has_value());
    const auto session = open(*backend, runtime);
    const auto commit = [&](std::string_view payload) {
      return session->commit({"x", payload, false}, runtime.now() + kFar);
    };
    ASSERT_TRUE(commit("A1").has_value());
    ASSERT_TRUE(crashable.crash_and_restart("primary", runtime).has_value());
    const Result<Ack> struck = commit("A2");  // on a connection that died
    EXPECT_EQ(struck.error().code, ErrorCode::kUnavailable);
    ASSERT_TRUE(commit("A3").has_value());
    // There is one server left, whatever it is called.
    ASSERT_TRUE(crashable.crash_and_restart("standby", runtime).has_value());
    EXPECT_THAT(drained(*backend, "primary"), ElementsAre("0:A1", "1:A3"));
    EXPECT_THAT(drained(*backend, "standby"), ElementsAre("0:A1", "1:A3"));
    EXPECT_EQ(dynamic_cast<ReportsCrashes&>(*backend).went_down(), std::nullopt);
  }
}

TEST_F(PostgresServerTest, ADeadPrimaryLosesNothingThatItWaitedFor) {
  const auto backend = connect("postgres");
  EXPECT_EQ(broken(*backend, "crash", Guarantee::kNoLostWrites, 2), GuaranteeSet());
}

TEST_F(PostgresServerTest, ABadNetworkBreaksNothing) {
  const auto backend = connect(address());
  for (const char* fault : {"drop-answer", "reset", "partition"}) {
    EXPECT_EQ(broken(*backend, fault, Guarantee::kNoLostWrites, 2), GuaranteeSet()) << fault;
  }
}

TEST_F(PostgresServerTest, AStandbyThatIsCutOffHoldsUpWhoWaitsForIt) {
  auto& cuttable = dynamic_cast<Partitionable&>(*started_);
  SteadyRuntime runtime;
  const auto session = open(*started_, runtime);
  ASSERT_TRUE(session->commit({"x", "A1", false}, runtime.now() + kFar).has_value());
  ASSERT_TRUE(cuttable.cut("standby").has_value());
  // Time enough for all but the standby's answer.
  const auto waits = session->commit({"x", "A2", false}, runtime.now() + milliseconds(2000));
  const auto at_standby = session->poll("x", runtime.now() + kFar);
  ASSERT_TRUE(cuttable.heal("standby").has_value());
  ASSERT_TRUE(waits.has_error());
  EXPECT_EQ(waits.error().code, ErrorCode::kDeadline) << "it may have happened";
  ASSERT_TRUE(at_standby.has_value() && at_standby->has_value());
  EXPECT_EQ((*at_standby)->payload, "A1") << "clients reach it";
  EXPECT_THAT(drained(*started_, "standby"), ElementsAre("0:A1", "1:A2"));
}

TEST_F(PostgresServerTest, AStandbyThatIsGivenByItsAddressAnswersReads) {
  const auto backend = connect(address() + ",127.0.0.1:" + port(1) +
                               "/postgres?read=standby&synchronous_commit=local");
  ASSERT_TRUE(backend->reset({"by address", {"x"}}).has_value());
  auto& cuttable = dynamic_cast<Partitionable&>(*started_);
  SteadyRuntime runtime;
  const auto session = open(*backend, runtime);
  const auto found = [&] { return session->poll("x", runtime.now() + kFar).value().has_value(); };
  ASSERT_TRUE(cuttable.cut("standby").has_value());
  EXPECT_TRUE(session->commit({"x", "A1", false}, runtime.now() + kFar).has_value());
  EXPECT_FALSE(found()) << "it asked the primary";
  ASSERT_TRUE(cuttable.heal("standby").has_value());
  for (int i = 0; i < 2000 && !found(); ++i) runtime.sleep_until(runtime.now() + milliseconds(5));
  EXPECT_TRUE(found());
  EXPECT_THAT(drained(*backend, "standby"), ElementsAre("0:A1"));
}

TEST_F(PostgresServerTest, ADeadPrimaryLosesWhatItDidNotWaitFor) {
  const auto backend = connect("postgres:?synchronous_commit=off");
  EXPECT_TRUE(
      broken(*backend, "crash", Guarantee::kNoLostWrites, 20).contains(Guarantee::kNoLostWrites));
}

}  // namespace
}  // namespace causalcheck
