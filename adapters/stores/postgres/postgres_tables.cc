#include "adapters/stores/postgres/postgres_tables.h"

#include <fmt/format.h>

namespace causalcheck {
namespace {

constexpr std::string_view kBefore = "causalcheck_";
constexpr std::string_view kAfter = "_runs";

}  // namespace

PostgresTables::PostgresTables(std::string_view mark, Keeps keeps, PostgresCommit commit) {
  const std::string runs = fmt::format("{}{}{}", kBefore, mark, kAfter);
  const std::string messages = fmt::format("{}{}_messages", kBefore, mark);
  // Each of these lists may be run again after a COMMIT of unknown outcome.
  drop = {fmt::format("DROP TABLE IF EXISTS {}, {}", messages, runs)};
  make = {drop.front(),
          fmt::format("CREATE TABLE {} (run text PRIMARY KEY, next bigint NOT NULL)", runs)};
  forget = {fmt::format("DELETE FROM {} WHERE run = $1", messages),
            fmt::format("DELETE FROM {} WHERE run = $1", runs)};
  begin = {fmt::format("INSERT INTO {} VALUES ($1, 0) ON CONFLICT DO NOTHING", runs)};
  touch = {fmt::format("UPDATE {} SET next = next WHERE run = $1", runs)};
  // The settings are those of the transaction: a pooler drops what a connection is started with, or
  // gives each transaction another one.
  const std::string settings = settings_of_a_commit(commit);
  if (keeps == Keeps::kLatest) {
    use_keys(messages, settings);
  } else {
    use_log(runs, messages, settings);
  }
}

void PostgresTables::use_log(std::string_view runs, std::string_view messages,
                             std::string_view settings) {
  make.push_back(
      fmt::format("CREATE TABLE {} (run text NOT NULL, slot bigint NOT NULL, topic text"
                  " NOT NULL, is_delete boolean NOT NULL, payload bytea NOT NULL,"
                  " PRIMARY KEY (run, slot))",
                  messages));
  make.push_back(fmt::format("CREATE INDEX ON {} (run, topic, slot)", messages));
  // The row lock on the run's counter is held until the transaction has ended, which is what makes
  // the slot the order of the commits (PostgresBackend).
  append = fmt::format(
      "WITH taken AS ("
      "  UPDATE {} SET next = next + 1 WHERE run = $1 RETURNING next - 1 AS slot)"
      " INSERT INTO {} (run, slot, topic, is_delete, payload)"
      " SELECT $1, slot, $2, $3::boolean, $4::bytea FROM taken RETURNING slot::text, {}",
      runs, messages, settings);
  const std::string found =
      fmt::format("slot::text, is_delete, payload FROM {} m WHERE run = $1", messages);
  latest = fmt::format("SELECT {} AND topic = $2 ORDER BY m.slot DESC LIMIT 1", found);
  all = fmt::format("SELECT {} AND topic = $2 ORDER BY m.slot", found);
  next = fmt::format("SELECT topic, {} AND slot > $2::bigint ORDER BY m.slot LIMIT 64", found);
}

void PostgresTables::use_keys(std::string_view rows, std::string_view settings) {
  make.push_back(fmt::format(
      "CREATE TABLE {} (key text PRIMARY KEY, run text NOT NULL, value bytea NOT NULL)", rows));
  const std::string insert = fmt::format(
      "INSERT INTO {} (run, key, value) VALUES ($1, $2, $3::bytea) ON CONFLICT (key) DO", rows);
  put = fmt::format("{} UPDATE SET value = excluded.value RETURNING {}", insert, settings);
  put_first = fmt::format("{} NOTHING RETURNING {}", insert, settings);
  const std::string update = fmt::format("UPDATE {} SET value = $2::bytea WHERE key = $1", rows);
  replace = fmt::format("{} RETURNING {}", update, settings);
  replace_if = fmt::format("{} AND value = $3::bytea RETURNING {}", update, settings);
  const std::string erase = fmt::format("DELETE FROM {} WHERE key = $1", rows);
  remove = fmt::format("{} RETURNING {}", erase, settings);
  remove_if = fmt::format("{} AND value = $2::bytea RETURNING {}", erase, settings);
  value = fmt::format("SELECT value FROM {} WHERE key = $1", rows);
  values = fmt::format("SELECT value, key FROM {} WHERE key = ANY($1::text[])", rows);
  // Truncating takes an exclusive lock, which a standby would cancel its readers for.
  vacuum = fmt::format("VACUUM (TRUNCATE false) {}", rows);
}

std::string settings_of_a_commit(PostgresCommit commit) {
  // Without its warnings a server would pass a local commit off as a replicated one.
  return fmt::format(
      "set_config('synchronous_commit', '{}', true), set_config('client_min_messages', 'warning', "
      "true)",
      to_string(commit));
}

std::string_view mark_of_table(std::string_view name) {
  if (!name.starts_with(kBefore) || !name.ends_with(kAfter)) return {};
  if (name.size() < kBefore.size() + kAfter.size()) return {};
  return name.substr(kBefore.size(), name.size() - kBefore.size() - kAfter.size());
}

}  // namespace causalcheck
