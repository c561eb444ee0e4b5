#include "adapters/stores/sqlite/sqlite_format.h"

#include <fmt/format.h>

#include <filesystem>
#include <system_error>

#include "adapters/stores/sqlite/sqlite_connection.h"

namespace causalcheck {
namespace {

// "SQLite Database File Format", section 1.3.3: the byte at offset 18 is 2 for a write-ahead log.
constexpr sqlite3_int64 kWriteVersionAt = 18;
constexpr unsigned char kWriteAheadLog = 2;

}  // namespace

Result<SqliteFormat> read_sqlite_format(const std::string& file) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::weakly_canonical(file, error);
  if (!error && !std::filesystem::exists(path, error)) return SqliteFormat{};
  if (std::filesystem::is_directory(path, error)) {
    return Error(ErrorCode::kUnavailable,
                 fmt::format("sqlite: {} is a folder; name a file in it", file));
  }
  const Result<SqliteConnection> connection = SqliteConnection::open_untouched(path);
  if (connection.has_error()) return connection.error();
  const auto refused = [&] {
    return Error(ErrorCode::kUnavailable,
                 fmt::format("sqlite: cannot use {}: {}", file, connection->complaint()));
  };
  SqliteFormat format;
  for (const std::string_view pragma : {"page_size", "auto_vacuum", "encoding"}) {
    SqliteStatement ask;
    if (ask.prepare(*connection, fmt::format("PRAGMA {}", pragma)) != SQLITE_OK ||
        ask.step() != SQLITE_ROW) {
      return refused();
    }
    format.pragmas += fmt::format("PRAGMA {}='{}';", pragma, ask.text(0));
  }
  sqlite3_file* opened = nullptr;
  unsigned char version = 0;
  if (sqlite3_file_control(connection->get(), "main", SQLITE_FCNTL_FILE_POINTER,
                           static_cast<void*>(&opened)) != SQLITE_OK) {
    return refused();
  }
  // An empty file is a database that was never written, and has no format yet.
  if (opened->pMethods->xRead(opened, &version, 1, kWriteVersionAt) != SQLITE_OK) {
    return SqliteFormat{};
  }
  format.journal = version == kWriteAheadLog ? SqliteJournal::kWal : SqliteJournal::kDelete;
  return format;
}

}  // namespace causalcheck
