#include "adapters/stores/sqlite/sqlite_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "adapters/stores/sqlite/sqlite_session.h"
#include "harness/run/call_errors.h"

namespace causalcheck {
namespace {

constexpr const char* kSchema =
    "CREATE TABLE IF NOT EXISTS causalcheck_messages ("
    "  id INTEGER PRIMARY KEY AUTOINCREMENT,"
    "  run TEXT NOT NULL,"
    "  topic TEXT NOT NULL,"
    "  is_delete INTEGER NOT NULL,"
    "  payload BLOB NOT NULL);"
    "CREATE INDEX IF NOT EXISTS causalcheck_messages_by_topic"
    "  ON causalcheck_messages (run, topic);"
    "CREATE TABLE IF NOT EXISTS causalcheck_runs (run TEXT PRIMARY KEY, base INTEGER NOT NULL);";

}  // namespace

SqliteBackend::SqliteBackend(std::optional<TemporaryFolder> folder, SqliteConnection connection,
                             const SqliteOptions& options)
    : folder_(std::move(folder)), options_(options), connection_(std::move(connection)) {
  run_.file = options_.file;
}

SqliteBackend::~SqliteBackend() {
  // Nobody is left to hear of an error; what could not be removed stays.
  static_cast<void>(forget_run());
}

Result<std::unique_ptr<SqliteBackend>> SqliteBackend::open(const SqliteOptions& asked,
                                                           std::optional<TemporaryFolder> home) {
  SqliteOptions options = asked;
  if (options.file.empty()) {
    Result<TemporaryFolder> made = TemporaryFolder::make("sqlite");
    if (made.has_error()) return made.error();
    home.emplace(*std::move(made));
    options.file = home->path() + "/log.db";
  }
  Result<SqliteConnection> connection = open_sqlite_database(options);
  if (connection.has_error()) return connection.error();
  std::unique_ptr<SqliteBackend> backend(
      new SqliteBackend(std::move(home), *std::move(connection), options));
  if (const Result<void> made = backend->set_up(); made.has_error()) return made.error();
  return backend;
}

Error SqliteBackend::error(std::string_view what) const {
  return sqlite_unusable(what, options_.file, connection_);
}

Result<void> SqliteBackend::set_up() {
  if (connection_.execute(kSchema) != SQLITE_OK) return error("cannot make our table in");
  SqliteStatement probe;
  if (probe.prepare(connection_,
                    "SELECT id, run, topic, is_delete, payload FROM causalcheck_messages") !=
      SQLITE_OK) {
    return error("there is a table causalcheck_messages that is not ours in");
  }
  return {};
}

BackendDeclaration SqliteBackend::declare() const {
  BackendDeclaration declared;
  // Other topics and runs take ids in between.
  Declaration& promises = declared.promises;
  promises = linearizable_log(Slots::kSparse, options_.reads);
  if (!keeps_all_without_power(options_)) promises.offers.erase(Guarantee::kNoLostWrites);
  declared.execution = options_.execution;
  declared.concurrency = Concurrency::kReadDuringCommit;
  declared.interleaves = true;
  return declared;
}

Result<void> SqliteBackend::forget_run() {
  if (run_.run.id.empty()) return {};
  for (const std::string_view table : {"causalcheck_messages", "causalcheck_runs"}) {
    SqliteStatement remove;
    if (remove.prepare(connection_, fmt::format("DELETE FROM {} WHERE run = ?", table)) !=
        SQLITE_OK) {
      return error("cannot remove the run before from");
    }
    remove.bind(1, run_.run.id);
    if (remove.run() != SQLITE_DONE) return error("cannot remove the run before from");
  }
  run_.run.id.clear();
  return {};
}

// One that is there was made by a process that is no more.
Result<void> SqliteBackend::find_base(const RunInfo& run) {
  SqliteStatement begin;
  if (begin.prepare(connection_,
                    "INSERT OR IGNORE INTO causalcheck_runs (run, base) VALUES (?, ifnull("
                    "(SELECT seq FROM sqlite_sequence WHERE name = 'causalcheck_messages'), 0))") !=
      SQLITE_OK) {
    return error("cannot begin a run in");
  }
  begin.bind(1, run.id);
  if (begin.run() != SQLITE_DONE) return error("cannot begin a run in");
  SqliteStatement base;
  if (base.prepare(connection_, "SELECT base FROM causalcheck_runs WHERE run = ?") != SQLITE_OK) {
    return error("cannot read");
  }
  base.bind(1, run.id);
  if (base.step() != SQLITE_ROW) return error("cannot read");
  run_.base = base.number(0);
  return {};
}

Result<void> SqliteBackend::reset(const RunInfo& run) {
  if (run.id.empty()) return Error(ErrorCode::kRejected, "a run needs an id");
  if (run.id != run_.run.id) {
    if (Result<void> forgotten = forget_run(); forgotten.has_error()) return forgotten;
  }
  if (Result<void> found = find_base(run); found.has_error()) return found;
  run_.run = run;
  return {};
}

Result<std::unique_ptr<Session>> SqliteBackend::open(const ClientInfo&, Runtime& runtime,
                                                     const ResumeToken* resume) {
  Result<std::unique_ptr<SqliteSession>> session =
      SqliteSession::open(run_, options_.reads, options_.synchronous, runtime);
  if (session.has_error()) return session.error();
  if (resume != nullptr) {
    if (const Result<void> resumed = (*session)->resume(*resume); resumed.has_error()) {
      return resumed.error();
    }
  }
  return std::unique_ptr<Session>(*std::move(session));
}

Result<std::vector<Entry>> SqliteBackend::drain(std::string_view topic, std::string_view,
                                                Runtime&) {
  if (!std::ranges::contains(run_.run.topics, topic)) {
    return not_a_topic(topic);
  }
  SqliteStatement rows;
  if (rows.prepare(connection_,
                   "SELECT id, is_delete, payload FROM causalcheck_messages"
                   " WHERE run = ? AND topic = ? ORDER BY id") != SQLITE_OK) {
    return error("cannot read");
  }
  rows.bind(1, run_.run.id);
  rows.bind(2, topic);
  std::vector<Entry> entries;
  int code = rows.step();
  for (; code == SQLITE_ROW; code = rows.step()) {
    std::optional<Entry> entry = rows.message(1);
    if (!entry) entry.emplace().unreadable = true;
    entry->slot = rows.number(0) - run_.base - 1;
    entries.push_back(*std::move(entry));
  }
  if (code != SQLITE_DONE) return read_error(connection_, code);
  return entries;
}

}  // namespace causalcheck
