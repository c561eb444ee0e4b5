#include "adapters/stores/sqlite/sqlite_writer.h"

#include <fmt/format.h>

#include "harness/run/schedule/backoff.h"

namespace causalcheck {

int SqliteWriter::prepare(SqliteSynchronous synchronous) {
  int code =
      connection_.execute(fmt::format("PRAGMA synchronous={}", static_cast<int>(synchronous)));
  if (code == SQLITE_OK) code = begin_.prepare(connection_, "BEGIN IMMEDIATE");
  if (code == SQLITE_OK) code = commit_.prepare(connection_, "COMMIT");
  if (code == SQLITE_OK) code = rollback_.prepare(connection_, "ROLLBACK");
  return code;
}

Result<void> SqliteWriter::begin(Runtime& runtime, Time deadline) {
  Backoff backoff;
  runtime.yield_at_start();
  while (true) {
    if (runtime.now() >= deadline) {
      return Error(ErrorCode::kUnavailable,
                   "not begun: the database could not be locked by the deadline");
    }
    const int code = begin_.run();
    if (code == SQLITE_DONE) return {};
    if (!is_busy(code)) {
      return Error(ErrorCode::kRejected, fmt::format("cannot begin: {}", connection_.complaint()));
    }
    runtime.touch(Touches::blocked());
    backoff.sleep(runtime, deadline);
  }
}

Error SqliteWriter::rolled_back(std::string why) {
  // Should this fail, the transaction stays open, is never committed and goes with the connection.
  static_cast<void>(rollback_.run());
  return Error(ErrorCode::kRejected, std::move(why));
}

Result<void> SqliteWriter::finish(Runtime& runtime, Time deadline) {
  Backoff backoff;
  runtime.yield();
  while (true) {
    if (runtime.now() >= deadline) {
      return rolled_back("rolled back: it could not be committed by the deadline");
    }
    const int code = commit_.run();
    if (code == SQLITE_DONE) return {};
    if (!is_busy(code)) {
      const std::string why = connection_.complaint();
      static_cast<void>(rollback_.run());  // where SQLite has not done so itself
      return Error(ErrorCode::kConnectionLost, fmt::format("the commit failed: {}", why));
    }
    // Readers of another process keep it out, and it has written nothing but its journal.
    backoff.sleep(runtime, deadline);
  }
}

}  // namespace causalcheck
