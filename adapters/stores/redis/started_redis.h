#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/redis/redis_backend.h"
#include "adapters/stores/redis/redis_servers.h"

namespace causalcheck {

/// A log in Redis servers of our own, which start with the first run. With replicas they can be cut
/// off and slowed down, and with disk=loop they can lose their power.
class StartedRedis : public RedisBackend, public NodeFaults {
 public:
  explicit StartedRedis(const RedisSettings& settings)
      : RedisBackend(settings, nullptr),
        NodeFaults({settings.loop_disk, settings.replicas > 0, settings.replicas > 0}) {}

  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override {
    own.api = watch_api();
    return NodeFaults::fault_powers(std::move(own));
  }
  [[nodiscard]] Result<std::string> leader() override;
  [[nodiscard]] std::optional<std::string> went_down() const override;
  [[nodiscard]] std::vector<ServerLog> server_logs() const override;

 private:
  [[nodiscard]] Result<void> inject(NodeFault fault, std::string_view node, Time delay) override;

  std::unique_ptr<RedisServers> servers_{};
};

// For programs outside: the names that it had with more capabilities.
using ReplicatedRedis = StartedRedis;
template <class Redis>
using PoweredRedis = Redis;

}  // namespace causalcheck
