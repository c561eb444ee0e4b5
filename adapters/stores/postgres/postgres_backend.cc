#include "adapters/stores/postgres/postgres_backend.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "adapters/stores/postgres/postgres_found.h"
#include "adapters/stores/postgres/postgres_values.h"
#include "adapters/stores/postgres/postgres_watches.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/retry.h"
#include "harness/run/call_errors.h"
#include "harness/run/retries.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/key_value/key_value_session.h"

namespace causalcheck {
namespace {

using std::chrono::seconds;

constexpr seconds kSetUpLimit{10};
constexpr seconds kResetLimit{20};
constexpr seconds kDrainLimit{8};
constexpr seconds kForgetLimit{5};
constexpr int kLookMs = 1;

// The mark in the tables' names is as old as the tables; on another machine a run that seems to
// have begun a day ago counts as abandoned.
constexpr std::chrono::hours kRenewAfter{1};
// A server that has taken over has nothing left to replay.
constexpr const char* kHasApplied =
    "SELECT (NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= $1::pg_lsn)::text";

// A server may be starting, or have no free connection just now.
Result<PostgresConnection> first_connection(PostgresNodes& nodes, PostgresRole role,
                                            PostgresClock::time_point until) {
  SteadyRuntime clock;
  RetryPauses pauses(clock, seconds(3));
  while (true) {
    Result<PostgresConnection> made = nodes.take(role, until);
    if (made.has_value() || made.error().code == ErrorCode::kRejected || !pauses.pause())
      return made;
  }
}

}  // namespace

PostgresBackend::PostgresBackend(PostgresSettings settings)
    : settings_(std::move(settings)),
      run_{{}, {}, PostgresTables(make_owner_mark(), settings_.keeps, settings_.commit)} {
  if (settings_.watches) {
    watches_ =
        std::make_shared<WatchApi>(std::vector<Datum>{"ordered", "unique", "complete", "readable"});
  }
}

Result<std::unique_ptr<PostgresBackend>> PostgresBackend::connect(PostgresSettings settings) {
  std::unique_ptr<PostgresBackend> backend(new PostgresBackend(std::move(settings)));
  const std::vector<PostgresAddress>& addresses = backend->settings_.addresses;
  backend->nodes_.move(addresses.front(), addresses.back());
  if (const Result<void> fit = backend->look_at_servers(); fit.has_error()) return fit.error();
  const Result<void> swept = backend->forget_abandoned(from_now(kSetUpLimit));
  if (swept.has_error()) return swept.error();
  if (const Result<void> made = backend->set_up(); made.has_error()) return made.error();
  return backend;
}

PostgresBackend::~PostgresBackend() {
  // Servers of ours go as they are. Of others', what could not be removed stays for the next one.
  if (settings_.addresses.empty() || made_ == PostgresClock::time_point()) return;
  static_cast<void>(change(run_.tables.drop, {}, from_now(kForgetLimit)));
}

Result<void> PostgresBackend::look_at_servers() {
  const PostgresClock::time_point until = from_now(kSetUpLimit);
  Result<PostgresConnection> primary = first_connection(nodes_, PostgresRole::kPrimary, until);
  if (primary.has_error()) return no_postgres("postgres: " + primary.error().text);
  Result<PostgresFound> found = look_at_primary(*primary, settings_, until);
  if (found.has_value() && settings_.standby) {
    Result<PostgresConnection> standby = first_connection(nodes_, PostgresRole::kStandby, until);
    if (standby.has_error()) return no_postgres("postgres: " + standby.error().text);
    found = look_at_standby(*standby, *primary, settings_, *std::move(found), until);
    nodes_.give_back(PostgresRole::kStandby, *std::move(standby));
  }
  if (found.has_error()) return no_postgres("postgres: " + found.error().text);
  nodes_.give_back(PostgresRole::kPrimary, *std::move(primary));
  settings_.synchronous_standby = found->waits_for_standby;
  settings_.fsync = found->fsync;
  limit_ = found->limit;
  return {};
}

Result<void> PostgresBackend::forget_abandoned(PostgresClock::time_point until) {
  Result<PostgresConnection> primary = connect_to(PostgresRole::kPrimary, until);
  if (primary.has_error()) return primary.error();
  const Result<PostgresRows> tables = primary->run(kTablesOfRuns, until);
  if (tables.has_error()) return no_postgres("postgres: " + tables.error().text);
  nodes_.give_back(PostgresRole::kPrimary, *std::move(primary));
  for (int row = 0; row < tables->size(); ++row) {
    const std::string_view mark = mark_of_table(tables->bytes(row, 0));
    if (!is_abandoned(mark)) continue;
    const Result<void> gone =
        change(PostgresTables(mark, settings_.keeps, settings_.commit).drop, {}, until);
    if (gone.has_error()) {
      return no_postgres("postgres: cannot remove the tables that a killed program left: " +
                         gone.error().text);
    }
  }
  return {};
}

Result<void> PostgresBackend::set_up() {
  const PostgresClock::time_point until = from_now(kSetUpLimit);
  if (const Result<void> made = change(run_.tables.make, {}, until); made.has_error()) {
    return no_postgres("postgres: cannot make our tables: " + made.error().text);
  }
  made_ = PostgresClock::now();
  return {};
}

OffersApi* PostgresBackend::watch_api() const { return watches_.get(); }

BackendDeclaration PostgresBackend::declare() const {
  BackendDeclaration declared;
  declared.promises = settings_.watches ? WatchApi::promises() : promises_of(settings_);
  declared.execution = Execution::kThreads;
  declared.concurrency = Concurrency::kReadDuringCommit;
  declared.limit = limit_;
  if (settings_.read != PostgresRead::kPrimary) {
    // A standby is sent what was flushed. What a commit did not wait for is flushed within three
    // rounds of the WAL writer (wal_writer_delay, 200 ms).
    declared.lag_max = settings_.commit == PostgresCommit::kOff ? std::chrono::milliseconds(1500)
                                                                : std::chrono::milliseconds(500);
    declared.lag_max += 2 * settings_.lag_high;
  }
  return declared;
}

std::vector<std::string> PostgresBackend::nodes() const {
  if (settings_.standby) return {"primary", "standby"};
  return {"primary"};
}

Result<PostgresRole> PostgresBackend::find(std::string_view node) const {
  if (node == "primary" || node.empty()) return PostgresRole::kPrimary;
  if (node == "standby" && settings_.standby) return PostgresRole::kStandby;
  return Error(ErrorCode::kRejected,
               fmt::format("'{}' is not a node: there is {}", node,
                           settings_.standby ? "primary and standby" : "primary only"));
}

Result<PostgresConnection> PostgresBackend::connect_to(PostgresRole role,
                                                       PostgresClock::time_point until) {
  while (true) {
    Result<PostgresConnection> made = nodes_.take(role, until);
    if (made.has_value() || made.error().code == ErrorCode::kRejected ||
        PostgresClock::now() >= until)
      return made;
    ::poll(nullptr, 0, kLookMs);
  }
}

Result<void> PostgresBackend::change(std::span<const std::string> statements,
                                     std::span<const PostgresValue> values,
                                     PostgresClock::time_point until) {
  std::vector<const char*> all = {"BEGIN", "SET LOCAL synchronous_commit = local"};
  for (const std::string& one : statements) all.push_back(one.c_str());
  all.push_back("COMMIT");
  const auto once = [&]() -> Result<void> {
    Result<PostgresConnection> primary = connect_to(PostgresRole::kPrimary, until);
    if (primary.has_error()) return primary.error();
    for (const char* sql : all) {
      const bool is_ours = sql != all[0] && sql != all[1] && sql != all.back();
      const Result<PostgresRows> done =
          primary->run(sql, is_ours ? values : std::span<const PostgresValue>(), until);
      // A transaction that is left open goes with the connection.
      if (done.has_error()) return done.error();
    }
    nodes_.give_back(PostgresRole::kPrimary, *std::move(primary));
    return {};
  };
  const Result<void> done = with_retries(once, Retry::kRefusalsToo);
  if (done.has_error()) return no_postgres(done.error().text);
  return {};
}

Result<void> PostgresBackend::forget_run(PostgresClock::time_point until) {
  if (run_.run.id.empty()) return {};
  const std::array<PostgresValue, 1> values = {{{run_.run.id}}};
  const Result<void> done = change(run_.tables.forget, values, until);
  if (done.has_value()) run_.run.id.clear();
  return done;
}

Result<void> PostgresBackend::catch_up(PostgresClock::time_point until) {
  if (!settings_.standby) return {};
  const std::array<PostgresValue, 1> run = {{{run_.run.id}}};
  if (const Result<void> flushed = change(run_.tables.touch, run, until); flushed.has_error())
    return flushed;
  Result<PostgresConnection> primary = connect_to(PostgresRole::kPrimary, until);
  if (primary.has_error()) return primary.error();
  const Result<PostgresRows> flushed =
      primary->run("SELECT pg_current_wal_flush_lsn()::text", until);
  if (flushed.has_error()) return no_postgres(flushed.error().text);
  nodes_.give_back(PostgresRole::kPrimary, *std::move(primary));
  const std::array<PostgresValue, 1> position = {{{flushed->bytes(0, 0)}}};
  Result<PostgresConnection> standby = connect_to(PostgresRole::kStandby, until);
  while (standby.has_value()) {
    const Result<PostgresRows> rows = standby->run(kHasApplied, position, until);
    if (rows.has_error()) return no_postgres(rows.error().text);
    if (rows->bytes(0, 0) == "true") {
      nodes_.give_back(PostgresRole::kStandby, *std::move(standby));
      return {};
    }
    if (PostgresClock::now() >= until) {
      return no_postgres("the standby did not apply what the primary has");
    }
    ::poll(nullptr, 0, kLookMs);
  }
  return standby.error();
}

Result<void> PostgresBackend::reset(const RunInfo& run) {
  const PostgresClock::time_point until = from_now(kResetLimit);
  if (const Result<void> gone = forget_run(until); gone.has_error()) {
    return no_postgres("postgres: cannot remove the run before: " + gone.error().text);
  }
  if (!settings_.addresses.empty() && PostgresClock::now() - made_ > kRenewAfter) {
    const Result<void> dropped = change(run_.tables.drop, {}, until);
    if (dropped.has_error()) return no_postgres("postgres: " + dropped.error().text);
    run_.tables = PostgresTables(make_owner_mark(), settings_.keeps, settings_.commit);
    if (const Result<void> made = set_up(); made.has_error()) return made;
  }
  run_.run = run;
  run_.values = KeyValueKeys(run);
  const std::array<PostgresValue, 1> values = {{{run_.run.id}}};
  Result<void> begun = change(run_.tables.begin, values, until);
  if (begun.has_value()) begun = catch_up(until);
  if (begun.has_value() && watches_) {
    watches_->begin_run(run_.values.prefix());
    const std::array<std::string, 2> anew{kMakeWatchedTable, "DELETE FROM causalcheck_watched"};
    begun = change(anew, {}, until);
  }
  if (begun.has_error()) return no_postgres("postgres: cannot begin a run: " + begun.error().text);
  return {};
}

Result<std::unique_ptr<Session>> PostgresBackend::open(const ClientInfo& client, Runtime& runtime,
                                                       const ResumeToken* resume) {
  PostgresWay way{routes_, client.label};
  if (watches_) {
    return watches_->open(postgres_watches(settings_, nodes_, std::move(way), runtime), runtime);
  }
  if (settings_.keeps == Keeps::kLatest) {
    return KeyValueSession::make(
        std::make_unique<PostgresValues>(settings_, nodes_, std::move(way), run_, runtime),
        run_.values, runtime);
  }
  auto session =
      std::make_unique<PostgresSession>(settings_, nodes_, std::move(way), run_, runtime);
  if (resume != nullptr) {
    if (const Result<void> resumed = session->resume(*resume); resumed.has_error()) {
      return resumed.error();
    }
  }
  return std::unique_ptr<Session>(std::move(session));
}

Result<std::vector<Entry>> PostgresBackend::drain(std::string_view topic, std::string_view node,
                                                  Runtime&) {
  const std::vector<std::string>& topics = run_.run.topics;
  if (!std::ranges::contains(topics, topic)) return not_a_topic(topic);
  const Result<PostgresRole> role = find(node);
  if (role.has_error()) return role.error();
  const PostgresClock::time_point until = from_now(kDrainLimit);
  if (*role == PostgresRole::kStandby) {
    if (const Result<void> caught_up = catch_up(until); caught_up.has_error()) {
      return caught_up.error();
    }
  }
  const bool is_log = settings_.keeps == Keeps::kLog;
  const std::array<PostgresValue, 2> of_topic = {{{run_.run.id}, {topic}}};
  const std::array<PostgresValue, 1> of_key = {{{*run_.values.find(topic)}}};
  const auto once = [&]() -> Result<PostgresRows> {
    Result<PostgresConnection> server = connect_to(*role, until);
    if (server.has_error()) return server.error();
    Result<PostgresRows> found = is_log ? server->run(run_.tables.all.c_str(), of_topic, until)
                                        : server->run(run_.tables.value.c_str(), of_key, until);
    if (found.has_value()) nodes_.give_back(*role, *std::move(server));
    return found;
  };
  const Result<PostgresRows> rows = with_retries(once, Retry::kRefusalsToo);
  if (rows.has_error()) return rows.error();
  std::vector<Entry> entries;
  for (int row = 0; row < rows->size(); ++row) {
    entries.push_back(is_log ? rows->message(row, 0) : entry_of_value(rows->bytes(row, 0)));
  }
  return entries;
}

}  // namespace causalcheck
