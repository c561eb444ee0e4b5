#include "adapters/stores/sqlite/sqlite_database.h"

#include <fmt/format.h>

namespace causalcheck {
namespace {

// Outside of runs there is no virtual time: there, what is locked is waited for in real time.
constexpr int kBusyTimeoutMs = 5000;

}  // namespace

// "PRAGMA synchronous" and "PRAGMA journal_mode" in SQLite's manual: a power loss may take the last
// commits of NORMAL in WAL mode, of OFF always, and in DELETE mode of all but EXTRA, which alone
// syncs the folder after it unlinked the journal.
bool keeps_all_without_power(const SqliteOptions& options) {
  return options.synchronous >= (options.journal == SqliteJournal::kWal
                                     ? SqliteSynchronous::kFull
                                     : SqliteSynchronous::kExtra);
}

Error sqlite_unusable(std::string_view what, const std::string& file,
                      const SqliteConnection& connection) {
  return Error(ErrorCode::kUnavailable,
               fmt::format("sqlite: {} {}: {}", what, file, connection.complaint()));
}

Result<SqliteConnection> open_sqlite_database(const SqliteOptions& options) {
  Result<SqliteConnection> connection = SqliteConnection::open(options.file);
  if (connection.has_error()) return connection;
  const auto refused = [&] { return sqlite_unusable("cannot use", options.file, *connection); };
  sqlite3_busy_timeout(connection->get(), kBusyTimeoutMs);
  // On a database that has a table they change nothing.
  if (connection->execute(options.pragmas) != SQLITE_OK) return refused();
  const std::string_view journal = name_of(options.journal);
  SqliteStatement pragma;
  if (pragma.prepare(*connection, fmt::format("PRAGMA journal_mode={}", journal)) != SQLITE_OK ||
      pragma.step() != SQLITE_ROW) {
    return refused();
  }
  const std::string got = pragma.text(0);
  pragma.reset();
  if (got != journal) {
    return Error(
        ErrorCode::kUnavailable,
        fmt::format("sqlite: {} keeps journal={}, and journal={} was asked for; close what "
                    "else uses it, or ask for that one",
                    options.file, got, journal));
  }
  // Where a run begins must not get lost before what is in it.
  if (connection->execute("PRAGMA synchronous=EXTRA") != SQLITE_OK) return refused();
  return connection;
}

}  // namespace causalcheck
