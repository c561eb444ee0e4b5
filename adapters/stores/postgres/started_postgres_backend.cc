#include "adapters/stores/postgres/started_postgres_backend.h"

#include <fmt/format.h>

#include <utility>

namespace causalcheck {

Result<std::unique_ptr<StartedPostgresBackend>> StartedPostgresBackend::start(
    const PostgresSettings& settings) {
  std::unique_ptr<StartedPostgresBackend> backend(new StartedPostgresBackend(settings));
  Result<std::unique_ptr<PostgresServers>> servers =
      PostgresServers::start(settings, backend->servers());
  if (servers.has_error()) return servers.error();
  backend->servers_ = *std::move(servers);
  if (const Result<void> made = backend->set_up(); made.has_error()) return made.error();
  // The servers were set up long ago, as it were.
  if (const Result<void> synced = backend->servers_->sync_disks(); synced.has_error()) {
    return synced.error();
  }
  return backend;
}

Result<void> StartedPostgresBackend::reset(const RunInfo& run) {
  if (const Result<void> repaired = servers_->repair(); repaired.has_error()) return repaired;
  return PostgresBackend::reset(run);
}

Result<void> StartedPostgresBackend::inject(NodeFault fault, std::string_view node, Time delay) {
  const Result<PostgresRole> role = find(node);
  if (role.has_error()) return role.error();
  if (fault == NodeFault::kCrash) return servers_->crash(*role);
  if (fault == NodeFault::kPowerLoss) return servers_->lose_power(*role);
  if (fault == NodeFault::kKill) return servers_->take_down(*role, false);
  if (fault == NodeFault::kPowerOff) return servers_->take_down(*role, true);
  if (fault == NodeFault::kStart) return servers_->bring_up();
  if (fault == NodeFault::kPause) return servers_->pause(*role);
  if (fault == NodeFault::kResume) return servers_->resume(*role);
  if (fault == NodeFault::kCut) return servers_->cut(*role);
  // There is one link between the two, whichever is named.
  return fault == NodeFault::kHeal ? servers_->heal() : servers_->slow(delay);
}

Result<std::string> StartedPostgresBackend::leader() {
  return servers_->has_failed_over() ? nodes().back() : nodes().front();
}

std::string StartedPostgresBackend::url() const {
  const PostgresAddress primary = servers().address(PostgresRole::kPrimary);
  BackendUrl url = url_of(settings());
  url.address = fmt::format("{}@{}:{}", primary.user, primary.host, primary.port);
  if (settings().standby) {
    const PostgresAddress standby = servers().address(PostgresRole::kStandby);
    url.address += fmt::format(",{}:{}", standby.host, standby.port);
  }
  url.address += "/" + primary.database;
  return to_string(url);
}

}  // namespace causalcheck
