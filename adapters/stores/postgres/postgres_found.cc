#include "adapters/stores/postgres/postgres_found.h"

#include <fmt/format.h>
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <utility>

#include "adapters/stores/postgres/postgres_tables.h"

namespace causalcheck {
namespace {

// Whether "ANY n (...)" leaves nobody out: of those who are connected, and of those who are named
// and may come.
bool is_everybody(std::string_view names, std::ptrdiff_t connected) {
  const std::size_t digit = names.find_first_of("0123456789");
  if (digit == std::string_view::npos) return false;
  const std::ptrdiff_t named = 1 + std::count(names.begin(), names.end(), ',');
  return std::atol(std::string(names.substr(digit)).c_str()) >= std::max(named, connected);
}

// That a transaction gets the settings that it brings.
Result<void> try_settings(PostgresConnection& primary, PostgresCommit commit,
                          PostgresClock::time_point until) {
  const std::string ask = "SELECT " + settings_of_a_commit(commit);
  const char* const look =
      "SELECT current_setting('synchronous_commit'), current_setting('client_min_messages')";
  std::string in_force;
  for (const char* sql : std::array{"BEGIN", ask.c_str(), look, "ROLLBACK"}) {
    const Result<PostgresRows> rows = primary.run(sql, until);
    if (rows.has_error()) {
      return no_postgres(fmt::format("a transaction cannot bring its own settings ({}): {}", sql,
                                     rows.error().text));
    }
    if (sql == look) in_force = fmt::format("{}, {}", rows->bytes(0, 0), rows->bytes(0, 1));
  }
  const std::string asked = fmt::format("{}, warning", to_string(commit));
  if (in_force == asked) return {};
  return no_postgres(
      fmt::format("a transaction that asks for synchronous_commit and client_min_messages to be "
                  "'{}' gets '{}': what stands between here and the server does not pass them on",
                  asked, in_force));
}

}  // namespace

Result<PostgresFound> look_at_primary(PostgresConnection& primary, const PostgresSettings& settings,
                                      PostgresClock::time_point until) {
  const Result<PostgresRows> rows = primary.run(
      "SELECT pg_is_in_recovery()::text, current_setting('synchronous_standby_names'),"
      " current_setting('fsync')",
      until);
  if (rows.has_error()) return rows.error();
  if (rows->bytes(0, 0) == "true") {
    return no_postgres("the first address is that of a standby, which takes no writes");
  }
  PostgresFound found;
  found.standby_names = rows->bytes(0, 1);
  found.fsync = rows->bytes(0, 2) == "on";
  const bool asks_for_standby = settings.commit == PostgresCommit::kRemoteWrite ||
                                settings.commit == PostgresCommit::kRemoteApply;
  if (asks_for_standby && found.standby_names.empty()) {
    found.limit = fmt::format(
        "synchronous_commit={} waits for nobody here: synchronous_standby_names is "
        "empty",
        to_string(settings.commit));
  }
  if (const Result<void> given = try_settings(primary, settings.commit, until); given.has_error()) {
    return given.error();
  }
  return found;
}

Result<PostgresFound> look_at_standby(PostgresConnection& standby, PostgresConnection& primary,
                                      const PostgresSettings& settings, PostgresFound found,
                                      PostgresClock::time_point until) {
  const Result<PostgresRows> role = standby.run(
      "SELECT pg_is_in_recovery()::text,"
      " coalesce((SELECT conninfo FROM pg_stat_wal_receiver LIMIT 1), '')",
      until);
  if (role.has_error()) return role.error();
  if (role->bytes(0, 0) != "true") {
    return no_postgres("the second address is not a standby: it is not in recovery");
  }
  const Result<PostgresRows> rows = primary.run(
      "SELECT coalesce(application_name, ''), coalesce(sync_state, '') FROM pg_stat_replication",
      until);
  if (rows.has_error()) return rows.error();
  std::vector<PostgresStandby> standbys;
  for (int row = 0; row < rows->size(); ++row) {
    standbys.push_back({std::string(rows->bytes(row, 0)), std::string(rows->bytes(row, 1))});
  }
  found.waits_for_standby =
      waits_for(found.standby_names, standbys, name_of_standby(std::string(role->bytes(0, 1))));
  const bool matters =
      settings.read != PostgresRead::kPrimary && settings.commit == PostgresCommit::kRemoteApply;
  if (found.waits_for_standby || !matters || !found.limit.empty()) return found;
  const bool hidden = std::any_of(standbys.begin(), standbys.end(),
                                  [](const PostgresStandby& one) { return one.state.empty(); });
  found.limit = hidden ? "whether commits wait for the standby that is read is not shown to this "
                         "user, and not counted on; GRANT pg_read_all_stats shows it"
                       : fmt::format(
                             "commits need not wait for the standby that is read: "
                             "synchronous_standby_names is {}",
                             found.standby_names);
  return found;
}

std::optional<std::string> name_of_standby(const std::string& conninfo) {
  if (conninfo.empty()) return std::nullopt;
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options(
      PQconninfoParse(conninfo.c_str(), nullptr), &PQconninfoFree);
  if (options == nullptr) return std::nullopt;
  std::string given;
  std::string otherwise = "walreceiver";
  for (const PQconninfoOption* one = options.get(); one->keyword != nullptr; ++one) {
    const std::string_view keyword = one->keyword;
    if (one->val == nullptr || *one->val == '\0') continue;
    if (keyword == "application_name") given = one->val;
    if (keyword == "fallback_application_name") otherwise = one->val;
  }
  return given.empty() ? otherwise : given;
}

bool waits_for(std::string_view names, const std::vector<PostgresStandby>& standbys,
               const std::optional<std::string>& name) {
  const auto quorum =
      std::count_if(standbys.begin(), standbys.end(),
                    [](const PostgresStandby& one) { return one.state == "quorum"; });
  bool found = false;
  for (const PostgresStandby& one : standbys) {
    if (name && one.name != *name) continue;
    found = true;
    const bool waited =
        one.state == "sync" || (one.state == "quorum" && is_everybody(names, quorum));
    if (!waited) return false;
  }
  return found;
}

}  // namespace causalcheck
