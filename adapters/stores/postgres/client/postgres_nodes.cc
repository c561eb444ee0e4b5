#include "adapters/stores/postgres/client/postgres_nodes.h"

#include <string>
#include <utility>

namespace causalcheck {

void PostgresNodes::move(PostgresAddress primary, PostgresAddress standby) {
  std::array<Place, 2> old;  // closes its connections without the lock
  {
    const std::scoped_lock lock(mutex_);
    ++epoch_;
    old = std::exchange(places_, {});
    place(PostgresRole::kPrimary).address = std::move(primary);
    place(PostgresRole::kStandby).address = std::move(standby);
  }
}

void PostgresNodes::down(PostgresRole role) {
  const std::scoped_lock lock(mutex_);
  place(role).is_down = true;
}

Result<PostgresConnection> PostgresNodes::take(PostgresRole role, PostgresClock::time_point until) {
  PostgresAddress where;
  std::uint64_t epoch = 0;
  {
    const std::scoped_lock lock(mutex_);
    Place& from = place(role);
    while (!from.spare.empty()) {
      PostgresConnection connection = std::move(from.spare.back());
      from.spare.pop_back();
      if (connection.is_still_there()) return connection;
    }
    if (from.is_down) return Error(ErrorCode::kUnavailable, "the server is down");
    where = from.address;
    epoch = epoch_;
  }
  Result<PostgresConnection> made = PostgresConnection::open(where, until);
  if (made.has_error()) return made;
  made->epoch = epoch;
  const std::scoped_lock lock(mutex_);
  if (epoch == epoch_) {
    place(role).host_address = made->host_address();
    place(role).password = made->password();
  }
  return made;
}

Result<PostgresConnection> PostgresNodes::open(PostgresRole role, const PostgresWay& way,
                                               PostgresClock::time_point until) const {
  PostgresAddress where;
  Endpoint server;
  {
    const std::scoped_lock lock(mutex_);
    const Place& from = places_[static_cast<std::size_t>(role)];
    if (from.is_down) return Error(ErrorCode::kUnavailable, "the server is down");
    where = from.address;
    server.host = from.host_address.empty() ? where.host : from.host_address;
    // libpq would search the password file for the port of the proxy.
    where.parameters["password"] = from.password;
  }
  // The settings have seen to it that the port is one.
  server.port = static_cast<std::uint16_t>(std::stoul(where.port));
  const Result<Endpoint> leads = way.routes->route(way.client, server);
  if (leads.has_error()) return leads.error();
  // The host stays, for the certificate is checked against it.
  where.parameters["hostaddr"] = leads->host;
  where.port = std::to_string(leads->port);
  return PostgresConnection::open(where, until);
}

void PostgresNodes::give_back(PostgresRole role, PostgresConnection connection) {
  if (!connection.is_idle()) return;
  const std::scoped_lock lock(mutex_);
  if (connection.epoch == epoch_) place(role).spare.push_back(std::move(connection));
}

PostgresAddress PostgresNodes::address(PostgresRole role) const {
  const std::scoped_lock lock(mutex_);
  return places_[static_cast<std::size_t>(role)].address;
}

}  // namespace causalcheck
