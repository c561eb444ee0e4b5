#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/postgres/postgres_backend.h"
#include "adapters/stores/postgres/postgres_servers.h"

namespace causalcheck {

/// A PostgresBackend on servers that it starts, which can be killed and paused, and go with it.
class StartedPostgresBackend : public PostgresBackend, public NodeFaults {
 public:
  /// `settings` has no addresses. With a standby the two can be cut off from each other, too.
  /// Errors: kUnavailable, with what is missing or the server said.
  [[nodiscard]] static Result<std::unique_ptr<StartedPostgresBackend>> start(
      const PostgresSettings& settings);

  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override {
    own.api = watch_api();
    return NodeFaults::fault_powers(std::move(own));
  }
  /// By the role that it had when the run began.
  [[nodiscard]] Result<std::string> leader() override;
  using NodeFaults::catch_up;
  [[nodiscard]] std::optional<std::string> went_down() const override { return servers_->dead(); }
  [[nodiscard]] std::vector<ServerLog> server_logs() const override { return servers_->logs(); }
  [[nodiscard]] std::string url() const override;

 protected:
  explicit StartedPostgresBackend(const PostgresSettings& settings)
      : PostgresBackend(settings),
        NodeFaults({settings.loop_disk, settings.standby, settings.standby}) {}

 private:
  [[nodiscard]] Result<void> inject(NodeFault fault, std::string_view node, Time delay) override;

  std::unique_ptr<PostgresServers> servers_{};
};

}  // namespace causalcheck
