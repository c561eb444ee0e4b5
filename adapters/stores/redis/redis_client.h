#pragma once

#include <memory>
#include <string>
#include <vector>

#include "adapters/stores/redis/redis_connection.h"
#include "adapters/stores/redis/redis_servers.h"
#include "adapters/stores/redis/redis_settings.h"
#include "checker/history.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// What one client reaches the servers by: a connection to write and others to read, opened when
/// they are needed. A write and a read may go on at once.
class RedisClient {
 public:
  using Clock = RedisConnection::Clock;

  /// `nodes`, `settings` and `runtime` outlive this object. `addresses` is where it finds the
  /// nodes. With a `pool` its connections come from there, and go back there.
  RedisClient(const RedisNodes& nodes, std::vector<RedisAddress> addresses,
              const RedisSettings& settings, ClientId client, Runtime& runtime,
              std::shared_ptr<RedisConnectionPool> pool = nullptr);
  RedisClient(RedisClient&&) = default;
  ~RedisClient();

  [[nodiscard]] Clock::time_point real(Time deadline);

  /// What the primary answers to `request`, once as many replicas have it as are to be waited for.
  /// There until the next call.
  /// Errors: as of RedisConnection::ask and error_of; kDeadline when too few replicas have it,
  /// which takes nothing back.
  [[nodiscard]] Result<RedisReply> write(const RedisConnection::Words& request,
                                         Clock::time_point until);
  /// The same of `requests`, which are sent in one go: what the primary answers to the last one.
  [[nodiscard]] Result<RedisReply> write_all(std::vector<RedisConnection::Words> requests,
                                             Clock::time_point until);
  /// What the server answers whose turn it is to be read. There until the next call.
  /// Errors: as of RedisConnection::ask and error_of.
  [[nodiscard]] Result<RedisReply> read(const RedisConnection::Words& request,
                                        Clock::time_point until);
  /// The same of `requests`, which are sent in one go: what it answers to the last one.
  [[nodiscard]] Result<RedisReply> read_all(const std::vector<RedisConnection::Words>& requests,
                                            Clock::time_point until);

  /// For requests that depend on each other: the connection of `write` as long as it stays open,
  /// and the one whose turn it is to be read.
  [[nodiscard]] RedisConnection& writer();
  [[nodiscard]] RedisConnection& reader();
  [[nodiscard]] const RedisSettings& settings() const { return settings_; }

 private:
  [[nodiscard]] std::unique_ptr<RedisConnection> connection_to(std::size_t node);

  const RedisNodes& nodes_;
  const std::vector<RedisAddress> addresses_;
  const RedisSettings& settings_;
  const ClientId client_;
  Runtime& runtime_;
  std::shared_ptr<RedisConnectionPool> pool_;
  std::size_t written_to_ = 0;  // the node of `writer_`
  std::unique_ptr<RedisConnection> writer_{};
  std::vector<std::unique_ptr<RedisConnection>> readers_;  // by node
  std::size_t home_ = 0;                                   // the reader of one that stays
};

/// What `server` answers to the last of `requests`. Errors: as of RedisConnection::ask and
/// error_of.
[[nodiscard]] Result<RedisReply> last_answer(RedisConnection& server,
                                             const std::vector<RedisConnection::Words>& requests,
                                             RedisConnection::Clock::time_point until);

}  // namespace causalcheck
