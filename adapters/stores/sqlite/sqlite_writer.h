#pragma once

#include <string>
#include <utility>

#include "adapters/stores/sqlite/sqlite_connection.h"
#include "adapters/stores/sqlite/sqlite_database.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// A connection that writes, one transaction after another, with a yield before each step. What is
/// locked is tried again in the time of the run.
///
/// Which outcomes are certain: all up to the COMMIT, and a COMMIT that found the database busy, for
/// then it is rolled back. A COMMIT that failed in any other way (a full or failing disk) may come
/// back from the journal, so it is kConnectionLost.
class SqliteWriter {
 public:
  explicit SqliteWriter(SqliteConnection connection) : connection_(std::move(connection)) {}

  /// Comes first. A result code of the first statement that failed.
  [[nodiscard]] int prepare(SqliteSynchronous synchronous);

  /// BEGIN IMMEDIATE. Errors: kUnavailable when it could not be locked by `deadline`, kRejected.
  [[nodiscard]] Result<void> begin(Runtime& runtime, Time deadline);
  /// COMMIT. Errors: kRejected when it was rolled back, kConnectionLost.
  [[nodiscard]] Result<void> finish(Runtime& runtime, Time deadline);
  /// ROLLBACK, and `why` as a kRejected.
  [[nodiscard]] Error rolled_back(std::string why);

  [[nodiscard]] const SqliteConnection& connection() const { return connection_; }

 private:
  // The statements go before their connection.
  SqliteConnection connection_;
  SqliteStatement begin_{};
  SqliteStatement commit_{};
  SqliteStatement rollback_{};
};

}  // namespace causalcheck
