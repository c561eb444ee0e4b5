#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/support/result.h"

namespace causalcheck {

enum class SqliteJournal : std::uint8_t { kWal, kDelete };

/// As PRAGMA journal_mode has it.
[[nodiscard]] constexpr std::string_view name_of(SqliteJournal journal) {
  return journal == SqliteJournal::kWal ? "wal" : "delete";
}

/// What an SQLite database keeps of how it was made, and all who open it share.
struct SqliteFormat {
  SqliteJournal journal = SqliteJournal::kWal;
  /// The pragmas that make an empty database like it; empty for SQLite's own.
  std::string pragmas{};
};

/// The format of the user's database in `file`; the default one where there is none yet.
///
/// It is read without a lock, and nothing of it is touched: not its journal, nor its write-ahead
/// log, which an ordinary connection would play back. Errors: kUnavailable: not a database, a
/// folder, no permission.
[[nodiscard]] Result<SqliteFormat> read_sqlite_format(const std::string& file);

}  // namespace causalcheck
