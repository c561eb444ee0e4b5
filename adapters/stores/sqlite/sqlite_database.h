#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "adapters/stores/sqlite/sqlite_connection.h"
#include "adapters/stores/sqlite/sqlite_format.h"
#include "harness/backend.h"

namespace causalcheck {

/// PRAGMA synchronous, by its own numbers.
enum class SqliteSynchronous : std::uint8_t { kOff = 0, kNormal = 1, kFull = 2, kExtra = 3 };

struct SqliteOptions {
  std::string file{};
  Reads reads = Reads::kLatest;
  Execution execution = Execution::kDeterministic;
  SqliteSynchronous synchronous = SqliteSynchronous::kFull;
  SqliteJournal journal = SqliteJournal::kWal;
  std::string pragmas{};  // for a file that is made
};

/// Whether a loss of power takes nothing that was acknowledged.
[[nodiscard]] bool keeps_all_without_power(const SqliteOptions& options);

/// What is told of a database that cannot be used: `what` is "cannot read", for instance.
[[nodiscard]] Error sqlite_unusable(std::string_view what, const std::string& file,
                                    const SqliteConnection& connection);

/// Opens the database, made if it is not there, for everything but the clients: it waits for locks
/// in real time, and syncs all it writes. Errors: kUnavailable: no such folder, not a database,
/// another journal than the one that is asked for and cannot be changed now.
[[nodiscard]] Result<SqliteConnection> open_sqlite_database(const SqliteOptions& options);

}  // namespace causalcheck
