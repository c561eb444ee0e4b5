#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "adapters/stores/postgres/client/postgres_connection.h"
#include "adapters/stores/postgres/postgres_settings.h"
#include "harness/faults/proxied.h"

namespace causalcheck {

enum class PostgresRole : std::uint8_t { kPrimary = 0, kStandby = 1 };

/// By which way a client reaches the servers: straight, where there are no routes.
struct PostgresWay {
  Routes* routes = nullptr;
  std::string client{};  // its label
};

/// Where the primary and the standby are just now, and the connections to them that nobody uses.
///
/// For any number of threads.
class PostgresNodes {
 public:
  /// From here on the two are there. Where there is no standby, both are the same. What was
  /// connected before is not given out any more.
  void move(PostgresAddress primary, PostgresAddress standby);

  /// Whoever has `role` is down, until the next `move`: nobody tries to connect to it.
  void down(PostgresRole role);

  /// A connection to whoever has `role`, made unless there is one to spare. Errors: as
  /// PostgresConnection::open; kUnavailable at once when it is down.
  [[nodiscard]] Result<PostgresConnection> take(PostgresRole role, PostgresClock::time_point until);
  /// A new one by `way`, which is not given back. Errors: the same.
  [[nodiscard]] Result<PostgresConnection> open(PostgresRole role, const PostgresWay& way,
                                                PostgresClock::time_point until) const;
  /// Done with it. Kept for others, if it can serve them.
  void give_back(PostgresRole role, PostgresConnection connection);

  [[nodiscard]] PostgresAddress address(PostgresRole role) const;

 private:
  struct Place {
    PostgresAddress address{};
    bool is_down = false;
    std::vector<PostgresConnection> spare{};
    // Of the last connection that went straight to the server; empty before the first.
    std::string host_address{};
    std::string password{};
  };
  [[nodiscard]] Place& place(PostgresRole role) { return places_[static_cast<std::size_t>(role)]; }

  mutable std::mutex mutex_{};
  std::array<Place, 2> places_{};
  std::uint64_t epoch_ = 0;  // counts the moves
};

}  // namespace causalcheck
