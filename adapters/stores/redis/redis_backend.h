#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/redis/redis_connection.h"
#include "adapters/stores/redis/redis_servers.h"
#include "adapters/stores/redis/redis_session.h"
#include "adapters/stores/redis/redis_settings.h"
#include "adapters/stores/redis/redis_values.h"
#include "harness/backend.h"
#include "harness/faults/proxied.h"
#include "harness/run/schedule/loop/event_loop.h"

namespace causalcheck {

class OffersApi;
class WatchApi;

/// Messages in Redis servers that run: a log in lists, where a script appends and answers the
/// place; or plain keys, which are set, got and deleted.
///
/// Each run has keys of its own (RedisRun), and the next one removes them; on servers of others,
/// nothing else is touched.
class RedisBackend : public Backend, public Proxied, public SharesOneThread {
 public:
  /// On the servers of `nodes`, the first of which is the primary; null: `use` says which.
  RedisBackend(const RedisSettings& settings, std::unique_ptr<RedisNodes> nodes);
  /// Removes the last run's keys.
  ~RedisBackend() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                                      const ResumeToken* resume) override;
  [[nodiscard]] std::vector<std::string> nodes() const override;
  /// Of a replica: once it has all that the primary has.
  [[nodiscard]] Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                                 Runtime& runtime) override;
  void use_routes(Routes* routes) override { routes_ = routes; }
  /// A log on one server, which takes one request after the other anyway. Of this machine: to look
  /// up a name would stop all clients.
  [[nodiscard]] bool shares_one_thread() const override {
    return settings_.replicas == 0 && settings_.keeps != Keeps::kLatest &&
           (settings_.running.empty() || settings_.running.front().at.host == kLoopback);
  }

  /// Removes what programs left that are gone (is_abandoned).
  [[nodiscard]] Result<void> forget_abandoned();

 protected:
  /// Before the first reset. `nodes` outlives this object.
  void use(const RedisNodes& nodes);
  [[nodiscard]] const RedisSettings& settings() const { return settings_; }
  /// The number of the node of that name. Errors: kRejected.
  [[nodiscard]] Result<std::size_t> find(std::string_view node) const;
  /// The names of all keys of the run that messages are in.
  [[nodiscard]] std::vector<std::string> message_keys() const;
  /// The ways of `client` to the servers. Errors: those of Routes::route.
  [[nodiscard]] Result<RedisClient> connect(const ClientInfo& client, Runtime& runtime);
  /// Null unless the settings ask for watches.
  [[nodiscard]] OffersApi* watch_api() const;

 private:
  using Clock = RedisConnection::Clock;
  [[nodiscard]] RedisConnection& admin(std::size_t node);
  /// An answer that is none of the server's refusals.
  [[nodiscard]] Result<RedisReply> ask(std::size_t node, const RedisConnection::Words& request,
                                       Clock::time_point until);
  /// Waits until `node` has all that the primary has now.
  [[nodiscard]] Result<void> settle(std::size_t node, Clock::time_point until);
  [[nodiscard]] Result<void> remove(const std::vector<std::string>& keys);
  [[nodiscard]] Result<void> forget_run();
  [[nodiscard]] Result<std::vector<Entry>> drain_log(std::size_t node, const std::string& key,
                                                     Clock::time_point until);
  [[nodiscard]] Result<std::vector<Entry>> drain_value(std::size_t node, std::string_view key,
                                                       Clock::time_point until);

  const RedisSettings settings_;
  const std::unique_ptr<RedisNodes> own_nodes_;  // or null
  const RedisNodes* nodes_;
  std::vector<std::unique_ptr<RedisConnection>> admins_{};
  const std::shared_ptr<RedisConnectionPool> pool_ = std::make_shared<RedisConnectionPool>();
  RedisRun run_{};
  RedisExpiry expiry_;
  Routes* routes_ = nullptr;
  std::shared_ptr<WatchApi> watches_{};
  std::uint64_t marks_ = 0;
};

}  // namespace causalcheck
