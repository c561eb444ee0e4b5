#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/postgres/client/postgres_nodes.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "adapters/support/servers/server_nodes.h"

namespace causalcheck {

/// The folder with initdb, postgres and pg_basebackup of one version, the newest that is here.
/// Errors: kUnavailable, with the package that brings them.
[[nodiscard]] Result<std::filesystem::path> find_postgres_programs();

/// A primary, and a standby that streams from it when it was asked for, started for us in a
/// temporary folder and gone with this object.
///
/// For any number of threads. When the primary dies and the standby takes over, that one is all
/// there is until `repair` makes a new standby: both roles are its own then.
class PostgresServers {
 public:
  /// Starts them; `nodes`, which outlives this object, is told where they are, now and whenever
  /// that changes. Errors: kUnavailable, with the end of the server's log, or with what is missing.
  [[nodiscard]] static Result<std::unique_ptr<PostgresServers>> start(
      const PostgresSettings& settings, PostgresNodes& nodes);

  /// SIGKILL to all processes of the server in `role`. It comes back; or, where a primary's standby
  /// is to take over, that does. Errors: kUnavailable.
  [[nodiscard]] Result<void> crash(PostgresRole role) { return go_down(role, false); }
  /// The same with what it had synced. For disk=loop.
  [[nodiscard]] Result<void> lose_power(PostgresRole role) { return go_down(role, true); }
  /// The two halves of these, for a server that stays down for a while.
  [[nodiscard]] Result<void> take_down(PostgresRole role, bool loses_power) {
    return go_down(role, loses_power, true);
  }
  [[nodiscard]] Result<void> bring_up();
  /// Whether the standby has taken over since the last `repair`.
  [[nodiscard]] bool has_failed_over() const;
  [[nodiscard]] Result<void> pause(PostgresRole role);
  [[nodiscard]] Result<void> resume(PostgresRole role);
  /// Nothing passes between the two, while clients still reach them. There has to be a standby by
  /// the settings. Errors: kUnavailable.
  [[nodiscard]] Result<void> cut(PostgresRole role);
  [[nodiscard]] Result<void> heal();
  /// What goes between the two takes `more` longer; zero: as at first. There has to be a standby by
  /// the settings.
  [[nodiscard]] Result<void> slow(Time more);
  /// All that is on the disks of disk=loop now is there after a loss of power. Errors:
  /// kUnavailable.
  [[nodiscard]] Result<void> sync_disks() { return set_.sync_disks(); }
  /// All that was asked for runs in its place again. Errors: kUnavailable.
  [[nodiscard]] Result<void> repair();
  /// The one that died without being told to, if one did.
  [[nodiscard]] std::optional<std::string> dead() const;
  [[nodiscard]] std::vector<ServerLog> logs() const;

 private:
  /// One server: a folder with its data and its log.
  struct Member {
    std::string name{};  // "postgres-1"
    PostgresAddress address{};
    std::filesystem::path folder{};
    std::filesystem::path data{};
  };
  PostgresServers(ServerNodes set, const PostgresSettings& settings, PostgresNodes& nodes,
                  std::filesystem::path programs)
      : set_(std::move(set)), settings_(settings), nodes_(nodes), programs_(std::move(programs)) {}

  [[nodiscard]] Result<void> add_member();
  /// Starts `member` with the data that `make` makes, a line for a shell, unless it has some.
  [[nodiscard]] Result<void> launch(Member& member, const std::string& make);
  [[nodiscard]] Result<void> launch_primary();
  /// Copies the primary into `member` and has it stream from there.
  [[nodiscard]] Result<void> launch_standby(Member& member);
  /// Kills it, and starts it or has its standby take over.
  [[nodiscard]] Result<void> go_down(PostgresRole role, bool loses_power, bool stays_down = false);
  [[nodiscard]] Result<void> start_again(Member& member);
  [[nodiscard]] Result<void> promote();
  void tell_nodes();
  [[nodiscard]] Member& member(PostgresRole role);
  [[nodiscard]] std::size_t index_of(const Member& member) const {
    return static_cast<std::size_t>(&member - members_.data());
  }
  [[nodiscard]] Server& server_of(const Member& member) { return *set_.servers[index_of(member)]; }
  /// Asks a server until it answers "t".
  [[nodiscard]] Result<void> wait_for(const Member& member, const char* sql) const;

  ServerNodes set_;
  const PostgresSettings settings_;
  PostgresNodes& nodes_;
  const std::filesystem::path programs_;  // the folder of initdb, postgres and pg_basebackup
  mutable std::mutex mutex_{};
  std::vector<Member> members_{};
  std::size_t primary_ = 0;   // its index
  bool has_standby_ = false;  // the other one is a standby
  Member* down_ = nullptr;    // until `bring_up`
};

}  // namespace causalcheck
