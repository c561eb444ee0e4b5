#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "adapters/stores/redis/redis_connection.h"
#include "adapters/stores/redis/redis_settings.h"
#include "adapters/support/servers/server_nodes.h"

namespace causalcheck {

/// The servers of a log, and which of them is the primary. From any thread.
class RedisNodes {
 public:
  explicit RedisNodes(std::vector<RedisAddress> addresses) : addresses_(std::move(addresses)) {}

  [[nodiscard]] std::size_t size() const { return addresses_.size(); }
  [[nodiscard]] const RedisAddress& at(std::size_t node) const { return addresses_[node]; }
  [[nodiscard]] std::size_t primary() const { return primary_.load(); }
  /// The `n`th of the others, counted round and round. There must be one.
  [[nodiscard]] std::size_t replica(std::size_t n) const {
    const std::size_t place = n % (size() - 1);
    return place < primary() ? place : place + 1;
  }
  void make_primary(std::size_t node) { primary_.store(node); }

 private:
  const std::vector<RedisAddress> addresses_;
  std::atomic<std::size_t> primary_{0};
};

/// "n0", "n1", ...: how a server is called.
[[nodiscard]] std::string redis_node_name(std::size_t node);

/// Redis servers of our own: a primary and its replicas, in a temporary folder.
///
/// Who follows whom is said to them once they run, and again after each change, in the way that
/// Redis's Sentinel does it. All of it from any thread.
class RedisServers {
 public:
  /// Starts them and waits until the replicas are linked. Errors: kUnavailable, with the package or
  /// the log that says why.
  [[nodiscard]] static Result<std::unique_ptr<RedisServers>> start(const RedisSettings& settings);

  [[nodiscard]] RedisNodes& nodes() { return *nodes_; }

  /// SIGKILL, and a new start with what it had written. With failover=promote the best replica
  /// takes the place of a primary, which then follows it. Returns when the replicas are linked
  /// again.
  [[nodiscard]] Result<void> crash(std::size_t node) { return go_down(node, false); }
  /// The same with what it had synced. For servers with disk=loop.
  [[nodiscard]] Result<void> lose_power(std::size_t node) { return go_down(node, true); }
  /// The two halves of these, for a node that stays down for a while.
  [[nodiscard]] Result<void> take_down(std::size_t node, bool loses_power);
  [[nodiscard]] Result<void> bring_up(std::size_t node);
  /// SIGSTOP. With failover=promote a replica takes the place of a primary.
  [[nodiscard]] Result<void> pause(std::size_t node);
  /// SIGCONT. One whose place was taken is told to follow the new primary: what it acknowledged in
  /// between is gone with that.
  [[nodiscard]] Result<void> resume(std::size_t node);
  /// Nothing passes between it and the others, while clients still reach it. With failover=promote
  /// a replica takes the place of a primary, which does not know of it.
  [[nodiscard]] Result<void> cut(std::size_t node);
  [[nodiscard]] Result<void> heal(std::size_t node);
  /// What goes between it and the others takes `more` longer; zero: as at first.
  [[nodiscard]] Result<void> slow(std::size_t node, Time more);
  /// As it was at the start, but for the data: starts whoever ended by itself, and makes the first
  /// one the primary again, so that a run does not depend on those before it.
  [[nodiscard]] Result<void> set_up();
  /// Who ended by itself, and how.
  [[nodiscard]] std::optional<std::string> died() const { return set_.died(); }
  [[nodiscard]] std::vector<ServerLog> logs() const { return set_.logs(); }

 private:
  struct Node {
    std::unique_ptr<RedisConnection> admin{};
    bool paused = false;
    std::optional<std::size_t> follows{};  // none: it is a primary, or takes itself for one
  };

  RedisServers(const RedisSettings& settings, ServerNodes set)
      : settings_(settings), set_(std::move(set)), all_(set_.servers.size()) {}

  [[nodiscard]] Result<void> start_one(std::size_t node, RedisAddress& address);
  [[nodiscard]] Result<void> restart(std::size_t node);
  [[nodiscard]] Result<void> go_down(std::size_t node, bool loses_power);
  [[nodiscard]] Result<void> after_kill(std::size_t node, bool loses_power);
  [[nodiscard]] Result<void> come_back(std::size_t node);
  [[nodiscard]] bool in_reach(std::size_t node) const {
    return !all_[node].paused && !(set_.links != nullptr && set_.links->is_cut(node));
  }
  /// The primary is out of reach: with failover=promote another takes its place, if one can.
  [[nodiscard]] Result<void> promote_another();
  /// `node` is told to follow the primary, unless it is the primary or does so already.
  [[nodiscard]] Result<void> follow(std::size_t node);
  /// `node` is in reach again.
  [[nodiscard]] Result<void> rejoin(std::size_t node);
  [[nodiscard]] Result<void> tell(std::size_t node, std::string_view host, std::string_view port);
  [[nodiscard]] Result<void> wait_for_links();
  [[nodiscard]] std::optional<std::string> replication(std::size_t node);
  [[nodiscard]] std::optional<std::int64_t> offset(std::size_t node);

  const RedisSettings settings_;
  ServerNodes set_;
  std::mutex mutex_{};
  std::vector<Node> all_;
  std::unique_ptr<RedisNodes> nodes_{};
};

}  // namespace causalcheck
