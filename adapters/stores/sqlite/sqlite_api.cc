#include "adapters/stores/sqlite/sqlite_api.h"

#include <fmt/format.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "adapters/stores/sqlite/sqlite_connection.h"

namespace causalcheck {
namespace {

using SqlValues = ApiTable::Arguments;

/// The statement of each verb that takes only texts.
const std::map<std::string, std::string>& sql_of_verbs() {
  static const std::map<std::string, std::string> kSql{
      {"put", "INSERT INTO pairs VALUES (?1, ?2) ON CONFLICT DO UPDATE SET value = ?2"},
      {"append", "INSERT INTO pairs VALUES (?1, ?2) ON CONFLICT DO UPDATE SET value = value || ?2"},
      {"get", "SELECT value FROM pairs WHERE key = ?"},
      {"delete", "DELETE FROM pairs WHERE key = ?"},
      {"take", "DELETE FROM pairs WHERE key = ? RETURNING value"},
      {"size", "SELECT count(*) FROM pairs"},
      {"clear", "DELETE FROM pairs"},
      {"maintain.vacuum", "VACUUM"},
      {"maintain.checkpoint", "PRAGMA wal_checkpoint(TRUNCATE)"},
      {"invariant", "SELECT * FROM pragma_integrity_check WHERE integrity_check != 'ok'"}};
  return kSql;
}

Datum sql_column(sqlite3_stmt* row, int column) {
  if (sqlite3_column_type(row, column) == SQLITE_INTEGER) {
    return Datum::of_number(sqlite3_column_double(row, column));
  }
  const auto* const bytes = static_cast<const char*>(sqlite3_column_blob(row, column));
  return std::string(bytes, bytes + sqlite3_column_bytes(row, column));
}

/// A list with the value of each row, or a pair if it has more columns.
Datum sql_rows(const SqliteConnection& db, const std::string& sql, const SqlValues& texts = {}) {
  sqlite3_stmt* row = nullptr;
  int code = sqlite3_prepare_v2(db.get(), sql.c_str(), -1, &row, nullptr);
  const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> owner(row, &sqlite3_finalize);
  for (int i = 0; code == SQLITE_OK && i < sqlite3_bind_parameter_count(row); ++i) {
    const std::string& text = texts.at(static_cast<std::size_t>(i)).text();
    code = sqlite3_bind_text64(row, i + 1, text.data(), text.size(), nullptr, SQLITE_UTF8);
  }
  std::vector<Datum> rows;
  for (code = code == SQLITE_OK ? sqlite3_step(row) : code; code == SQLITE_ROW;
       code = sqlite3_step(row)) {
    const Datum first = sql_column(row, 0);
    rows.push_back(sqlite3_column_count(row) == 1 ? first
                                                  : Datum::of_list({first, sql_column(row, 1)}));
  }
  if (code != SQLITE_DONE) throw std::runtime_error(db.complaint());
  return Datum::of_list(std::move(rows));
}

Datum sql_in_range(const SqliteConnection& db, std::string sql, const Datum& range,
                   const std::string& rest = {}) {
  SqlValues bounds;
  sql += " FROM pairs WHERE true";
  for (const auto& [name, sign] :
       {std::pair("gt", ">"), {"gte", ">="}, {"lt", "<"}, {"lte", "<="}}) {
    if (range[name].is_null()) continue;
    sql += fmt::format(" AND key {} ?", sign);
    bounds.push_back(range[name]);
  }
  return sql_rows(db, sql + rest, bounds);
}

Datum sql_scan(const SqliteConnection& db, const Datum& range) {
  return sql_in_range(
      db, "SELECT key, value", range,
      fmt::format(" ORDER BY key {} LIMIT {}", range["reverse"].is_true() ? "DESC" : "",
                  range["limit"].is_number() ? range["limit"].number() : -1));
}

/// After some errors SQLite has rolled back by itself.
Datum sql_rollback(const SqliteConnection& db) {
  return sqlite3_get_autocommit(db.get()) == 0 ? sql_rows(db, "ROLLBACK") : Datum();
}

/// `table` has the verbs of the connection, which then act inside the transaction.
ApiTable sql_begin(const std::shared_ptr<SqliteConnection>& db, ApiTable table) {
  sql_rows(*db, "BEGIN");
  table.verbs["rollback"] = [db](const SqlValues&) { return sql_rollback(*db); };
  table.verbs["commit"] = [db](const SqlValues&) {
    try {
      return sql_rows(*db, "COMMIT");
    } catch (const std::exception&) {
      sql_rollback(*db);
      throw;
    }
  };
  return table;
}

Datum sql_transaction(SqliteConnection& db, const std::vector<Datum>& steps) {
  std::vector<Datum> results;
  results.reserve(steps.size());
  sql_rows(db, "BEGIN");
  try {
    for (const Datum& step : steps) {
      results.push_back(step["op"] == "scan" ? sql_scan(db, step["range"])
                                             : sql_rows(db, sql_of_verbs().at(step["op"].text()),
                                                        {step["key"], step["value"]})
                                                   .at(0));
    }
    sql_rows(db, "COMMIT");
  } catch (const std::exception&) {
    sql_rollback(db);
    throw;
  }
  return Datum::of_list(std::move(results));
}

}  // namespace

ApiTable sqlite_api(ApiEnvironment& environment) {
  Result<SqliteConnection> opened = SqliteConnection::open(environment.folder() + "/pairs.db");
  if (opened.has_error()) throw std::runtime_error(opened.error().text);
  const auto db = std::make_shared<SqliteConnection>(*std::move(opened));
  const auto draw = [&](const std::string& name, const std::vector<Datum>& choices) {
    sql_rows(*db, "PRAGMA " + name + " = " + environment.draw(name, choices).text());
  };
  sql_rows(*db, "PRAGMA synchronous = extra");
  draw("page_size", {"4096", "512"});
  draw("auto_vacuum", {"none", "full"});
  draw("journal_mode", {"wal", "delete", "truncate", "persist"});
  draw("cache_size", {"-2000", "2"});
  sql_rows(*db, "CREATE TABLE IF NOT EXISTS pairs (key TEXT PRIMARY KEY, value TEXT)");
  sql_rows(*db, "CREATE INDEX IF NOT EXISTS by_value ON pairs (value)");

  ApiTable table{.contract = Datum::of_object(
                     {{"atomic", Datum::of_boolean(true)},
                      {"steps", Datum::of_list({"get", "put", "delete", "append", "scan"})}})};
  for (const auto& verb : sql_of_verbs()) {
    table.verbs[verb.first] = [db, &verb](const SqlValues& a) {
      return sql_rows(*db, verb.second, a).at(0);
    };
  }
  table.verbs["keysWith"] = [db](const SqlValues& a) {
    return sql_rows(*db, "SELECT key FROM pairs WHERE value = ?", a);
  };
  table.verbs["scan"] = [db](const SqlValues& a) { return sql_scan(*db, a[0]); };
  table.verbs["count"] = [db](const SqlValues& a) {
    return sql_in_range(*db, "SELECT count(*)", a[0]).at(0);
  };
  table.verbs["deleteRange"] = [db](const SqlValues& a) {
    return sql_in_range(*db, "DELETE", a[0]);
  };
  table.verbs["transact"] = [db](const SqlValues& a) { return sql_transaction(*db, a[0].items()); };
  table.opens["begin"] = [db, verbs = table.verbs](const SqlValues&) {
    return sql_begin(db, {verbs});
  };
  return table;
}

}  // namespace causalcheck
