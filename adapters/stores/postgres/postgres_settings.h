#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "checker/declaration.h"
#include "harness/store/backend_url.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Where a server listens, and as whom and in which database a client works there.
struct PostgresAddress {
  std::string host{};
  std::string port{};
  std::string user{};      // empty: as libpq has it (PGUSER, or who we are)
  std::string database{};  // empty: as libpq has it
  /// A server of ours: nothing in the environment may change how it is reached.
  bool ours = false;
  /// More of libpq's connection parameters, such as sslmode. May hold a password.
  std::map<std::string, std::string> parameters{};
};

/// Who answers reads. kAny: the standby and the primary in turn, the standby first.
enum class PostgresRead : std::uint8_t { kPrimary, kStandby, kAny };
/// What a commit waits for before it is acknowledged: synchronous_commit, weakest first.
enum class PostgresCommit : std::uint8_t { kOff, kLocal, kRemoteWrite, kOn, kRemoteApply };
/// The isolation level of what writes, weakest first.
enum class PostgresIsolation : std::uint8_t { kReadCommitted, kRepeatableRead, kSerializable };
/// How a client makes a write depend on what is there: in the statement that writes, or by a SELECT
/// before it, whose answer it compares itself.
enum class PostgresCondition : std::uint8_t { kWhere, kSelect };
/// What follows on the death of the primary: it comes back, or the standby takes over.
enum class PostgresFailover : std::uint8_t { kRestart, kPromote };

struct PostgresSettings {
  std::vector<PostgresAddress> addresses{};  // the primary, its standby; empty: start them
  Keeps keeps = Keeps::kLog;
  Reads reads = Reads::kLatest;
  PostgresRead read = PostgresRead::kPrimary;
  PostgresCommit commit = PostgresCommit::kOn;
  // Where only the newest is kept.
  PostgresIsolation isolation = PostgresIsolation::kReadCommitted;
  PostgresCondition condition = PostgresCondition::kWhere;
  bool standby = false;
  /// The primary waits for its standby, as synchronous_commit says (synchronous_standby_names).
  bool synchronous_standby = false;
  PostgresFailover failover = PostgresFailover::kRestart;
  bool fsync = true;
  Time lag_low{};          // that the log takes longer from the primary to its standby
  Time lag_high{};         // at most
  bool loop_disk = false;  // on a disk of its own, which can lose its power
  bool watches = false;
};

/// What PostgreSQL promises when it is run like this. docs/reference/stores.md argues each row.
[[nodiscard]] Declaration promises_of(const PostgresSettings& settings);

/// "off", "local", ...: as the server takes it.
[[nodiscard]] std::string_view to_string(PostgresCommit commit);

/// The settings in `url`. Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<PostgresSettings> read_postgres_settings(const BackendUrl& url);

/// The settings among them that servers given by an address take, without that address.
[[nodiscard]] BackendUrl url_of(const PostgresSettings& settings);

}  // namespace causalcheck
