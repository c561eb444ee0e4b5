#include "adapters/stores/redis/started_redis.h"

#include <utility>

namespace causalcheck {

Result<void> StartedRedis::reset(const RunInfo& run) {
  if (servers_ == nullptr) {
    Result<std::unique_ptr<RedisServers>> started = RedisServers::start(settings());
    if (started.has_error()) return started.error();
    servers_ = *std::move(started);
    use(servers_->nodes());
  }
  if (Result<void> up = servers_->set_up(); up.has_error()) return up;
  return RedisBackend::reset(run);
}

Result<void> StartedRedis::inject(NodeFault fault, std::string_view node, Time delay) {
  const Result<std::size_t> index = find(node);
  if (index.has_error()) return index.error();
  if (servers_ == nullptr) return Error(ErrorCode::kRejected, "no run has begun");
  if (fault == NodeFault::kCrash) return servers_->crash(*index);
  if (fault == NodeFault::kPowerLoss) return servers_->lose_power(*index);
  if (fault == NodeFault::kKill) return servers_->take_down(*index, false);
  if (fault == NodeFault::kPowerOff) return servers_->take_down(*index, true);
  if (fault == NodeFault::kStart) return servers_->bring_up(*index);
  if (fault == NodeFault::kPause) return servers_->pause(*index);
  if (fault == NodeFault::kResume) return servers_->resume(*index);
  if (fault == NodeFault::kCut) return servers_->cut(*index);
  return fault == NodeFault::kHeal ? servers_->heal(*index) : servers_->slow(*index, delay);
}

Result<std::string> StartedRedis::leader() {
  if (servers_ == nullptr) return Error(ErrorCode::kRejected, "no run has begun");
  return nodes()[servers_->nodes().primary()];
}

std::optional<std::string> StartedRedis::went_down() const {
  return servers_ == nullptr ? std::nullopt : servers_->died();
}

std::vector<ServerLog> StartedRedis::server_logs() const {
  return servers_ == nullptr ? std::vector<ServerLog>() : servers_->logs();
}

}  // namespace causalcheck
