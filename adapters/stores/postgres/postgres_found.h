#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/postgres/client/postgres_connection.h"
#include "adapters/stores/postgres/postgres_settings.h"

namespace causalcheck {

/// What servers that were given by their address are found to be.
struct PostgresFound {
  bool fsync = true;
  std::string standby_names{};     // the primary's synchronous_standby_names
  bool waits_for_standby = false;  // each commit, for the standby that is read from
  std::string limit{};             // what is asked for and not given, or not known; for people
};

/// Errors: kUnavailable, with what keeps it from being used: it is a standby, or a transaction does
/// not get the settings that it brings.
[[nodiscard]] Result<PostgresFound> look_at_primary(PostgresConnection& primary,
                                                    const PostgresSettings& settings,
                                                    PostgresClock::time_point until);
/// Adds to `found` what concerns the standby. Errors: kUnavailable, also when it is none.
[[nodiscard]] Result<PostgresFound> look_at_standby(PostgresConnection& standby,
                                                    PostgresConnection& primary,
                                                    const PostgresSettings& settings,
                                                    PostgresFound found,
                                                    PostgresClock::time_point until);

/// A standby as its primary sees it (pg_stat_replication).
struct PostgresStandby {
  std::string name{};  // application_name
  std::string
      state{};  // sync_state: "sync", "quorum", "potential", "async"; empty: not shown to us
};

/// The name by which a standby is known to its primary: from the connection that it streams through
/// (pg_stat_wal_receiver.conninfo); nullopt when that is not shown to us.
[[nodiscard]] std::optional<std::string> name_of_standby(const std::string& conninfo);

/// Whether each commit waits for the standby of that name, as long as it is connected; without a
/// name, whether it does for all of them. `names` is the primary's synchronous_standby_names.
///
/// With `ANY n (...)` a commit waits for the n that are first, so for everyone only where there are
/// no more than n.
[[nodiscard]] bool waits_for(std::string_view names, const std::vector<PostgresStandby>& standbys,
                             const std::optional<std::string>& name);

}  // namespace causalcheck
