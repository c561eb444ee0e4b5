#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "adapters/stores/postgres/client/postgres_connection.h"
#include "adapters/stores/postgres/client/postgres_nodes.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// What one client reaches the servers by: a connection that writes, and one to each server that it
/// reads.
///
/// Which outcomes are certain: all up to the COMMIT, for a transaction whose COMMIT was not sent is
/// rolled back; and a COMMIT that the server refused. One without an answer, or with the warning
/// that the standby was not waited for, may have happened.
class PostgresClient {
 public:
  /// Runs one statement of a transaction.
  using Run = std::function<Result<PostgresRows>(const std::string& sql,
                                                 std::span<const PostgresValue> values)>;

  /// All but `way` outlive this object.
  PostgresClient(const PostgresSettings& settings, PostgresNodes& nodes, PostgresWay way,
                 Runtime& runtime)
      : settings_(settings), nodes_(nodes), way_(std::move(way)), runtime_(runtime) {}
  PostgresClient(const PostgresClient&) = delete;
  PostgresClient& operator=(const PostgresClient&) = delete;
  ~PostgresClient();

  /// Does `work` in a transaction on the primary and commits it, unless `work` answers an error:
  /// then it is rolled back. What `work` answered.
  /// Errors: kRejected, kUnavailable (it did not happen); all others (it may have).
  [[nodiscard]] Result<PostgresRows> transact(
      const std::function<Result<PostgresRows>(const Run& run)>& work, Time deadline);
  /// Does `work`, which only reads, in a transaction on the server whose turn it is to be read.
  /// Errors: the same.
  [[nodiscard]] Result<PostgresRows> look(
      const std::function<Result<PostgresRows>(const Run& run)>& work, Time deadline);
  /// Runs one statement on the server whose turn it is to be read.
  [[nodiscard]] Result<PostgresRows> read(const std::string& sql,
                                          std::span<const PostgresValue> values, Time deadline);
  /// Runs a statement on the primary that cannot be part of a transaction.
  [[nodiscard]] Result<void> run_alone(const std::string& sql, Time deadline);

 private:
  struct Line {
    PostgresRole role = PostgresRole::kPrimary;
    std::optional<PostgresConnection> connection{};
  };
  [[nodiscard]] PostgresClock::time_point real(Time deadline);
  /// The line's connection, made when there is none that works. Errors: kUnavailable.
  [[nodiscard]] Result<PostgresConnection*> connect(Line& line, Time deadline);
  /// The next line to read on.
  [[nodiscard]] Line& reader();
  /// Does `work` in a transaction that begins with `begin`. Errors: as of `transact`.
  [[nodiscard]] Result<PostgresRows> transact_on(
      Line& line, const std::string& begin,
      const std::function<Result<PostgresRows>(const Run& run)>& work, Time deadline);
  /// Something before the COMMIT failed; certain, whatever it was.
  [[nodiscard]] Error not_committed(Line& line, const Error& why, Time deadline);

  const PostgresSettings& settings_;
  PostgresNodes& nodes_;
  const PostgresWay way_;
  Runtime& runtime_;
  Line writer_{PostgresRole::kPrimary};
  // A read may go on while a commit waits, so reads have connections of their own.
  Line primary_reader_{PostgresRole::kPrimary};
  Line standby_reader_{PostgresRole::kStandby};
  bool at_standby_ = false;  // of read=any: where the last read was
};

}  // namespace causalcheck
