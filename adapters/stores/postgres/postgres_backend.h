#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/postgres/client/postgres_nodes.h"
#include "adapters/stores/postgres/postgres_session.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "harness/backend.h"

namespace causalcheck {

class OffersApi;
class WatchApi;

/// Messages in a table of a PostgreSQL database: a log, with one row a message; or plain keys, with
/// one row each (PostgresValues).
///
/// A slot of the log is the position in the order of the commits, of all topics of the run
/// together. What gives it: each transaction first counts up the run's row in the table of runs.
/// The lock on that row is held until the transaction has ended: its commit record is in the
/// write-ahead log, was flushed and replicated as far as synchronous_commit says, and everybody can
/// see it. So the commits of a run follow one another in the order of the counter, in the log, on
/// the disk, on the standby and for readers. A transaction that is rolled back takes its number
/// back with it. docs/reference/stores.md says why neither a sequence nor a transaction id would
/// do.
///
/// Each session has a connection to write and one to each server that it reads: a read is one
/// statement, and so one snapshot. A run's rows are removed when the next one begins, and the
/// tables with this object; those of a program that was killed, when the next one connects.
class PostgresBackend : public Backend, public Proxied {
 public:
  /// Servers that run: `settings.addresses`. Errors: kUnavailable when one of them is not reached,
  /// cannot be written, is no standby, or does not do as its settings are asked to be.
  [[nodiscard]] static Result<std::unique_ptr<PostgresBackend>> connect(PostgresSettings settings);
  ~PostgresBackend() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  /// "primary", and "standby" when there is one.
  [[nodiscard]] std::vector<std::string> nodes() const override;
  /// Of a standby: when it has applied all that the primary had at the time of the call.
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  void use_routes(Routes* routes) override { routes_ = routes; }

 protected:
  explicit PostgresBackend(PostgresSettings settings);

  [[nodiscard]] const PostgresSettings& settings() const { return settings_; }
  /// Makes the tables, when the servers are there.
  [[nodiscard]] Result<void> set_up();
  /// Errors: kRejected when there is no node of that name.
  [[nodiscard]] Result<PostgresRole> find(std::string_view node) const;
  [[nodiscard]] PostgresNodes& servers() { return nodes_; }
  [[nodiscard]] const PostgresNodes& servers() const { return nodes_; }
  /// Null unless the settings ask for watches.
  [[nodiscard]] OffersApi* watch_api() const;

 private:
  /// What decides which guarantees the given servers offer is asked of them.
  [[nodiscard]] Result<void> look_at_servers();
  /// Removes the tables of programs that are gone (is_abandoned).
  [[nodiscard]] Result<void> forget_abandoned(PostgresClock::time_point until);
  /// A connection for what no session does. Tries until it has one. Errors: kUnavailable.
  [[nodiscard]] Result<PostgresConnection> connect_to(PostgresRole role,
                                                      PostgresClock::time_point until);
  /// Runs statements in one transaction on the primary, which is flushed there, with all before it,
  /// and waits for no standby. `values` are those of each of them. Errors: kUnavailable.
  [[nodiscard]] Result<void> change(std::span<const std::string> statements,
                                    std::span<const PostgresValue> values,
                                    PostgresClock::time_point until);
  [[nodiscard]] Result<void> forget_run(PostgresClock::time_point until);
  /// Returns when the standby shows what the primary had flushed when this was called.
  [[nodiscard]] Result<void> catch_up(PostgresClock::time_point until);

  PostgresSettings settings_;
  PostgresNodes nodes_{};
  PostgresRun run_;
  PostgresClock::time_point made_{};  // the tables
  std::string limit_{};               // of what the servers are found to give, for people
  Routes* routes_ = nullptr;
  std::shared_ptr<WatchApi> watches_{};
};

}  // namespace causalcheck
