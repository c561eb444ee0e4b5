#include "adapters/stores/redis/redis_adapter.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "adapters/stores/redis/redis_backend.h"
#include "adapters/stores/redis/redis_connection.h"
#include "adapters/stores/redis/redis_eviction.h"
#include "adapters/stores/redis/redis_session.h"
#include "adapters/stores/redis/redis_settings.h"
#include "adapters/stores/redis/started_redis.h"
#include "adapters/support/remote/clear_text.h"
#include "adapters/support/remote/tls.h"
#include "adapters/support/servers/loop_disk.h"
#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/retry.h"
#include "harness/store/table/watched_store.h"

namespace causalcheck {
namespace {

// A node of a Redis Cluster that does not serve our keys answers "MOVED SLOT HOST:PORT".
Result<void> refuse_other_shard(RedisConnection& connection,
                                RedisConnection::Clock::time_point until) {
  const Result<RedisReply> answer = connection.ask_one({"SMEMBERS", kRedisKeys}, until);
  if (answer.has_error()) return Error(ErrorCode::kUnavailable, "redis: " + answer.error().text);
  const std::string_view text = answer->text();
  if (!answer->is_error() || !text.starts_with("MOVED ")) return {};
  return Error(ErrorCode::kUnavailable,
               fmt::format("redis: {} is a node of a Redis Cluster. All keys of a test are in one "
                           "hash slot, which {} serves; give that address alone",
                           to_string(connection.address().at), text.substr(text.rfind(' ') + 1)));
}

// Whether somebody answers there, and would go on answering; and what is not known of it.
Result<std::optional<std::string>> greet(const RedisAddress& address, RedisKeys keys) {
  constexpr std::chrono::seconds kLimit{5};
  const RedisConnection::Clock::time_point until = RedisConnection::Clock::now() + kLimit;
  if (!address.tls && !address.password.empty()) {
    warn_of_clear_text(address.at, "the password", "use rediss://");
  }
  RedisConnection connection(address);
  // A refused login is not tried again.
  if (const Result<void> opened = with_retries([&] { return connection.open(until); });
      opened.has_error()) {
    return Error(ErrorCode::kUnavailable,
                 "redis: " + with_tls_advice(opened.error(), address.tls.get()));
  }
  const Result<RedisReply> answer = with_retries(
      [&]() -> Result<RedisReply> {
        Result<RedisReply> pong = connection.ask_one({"PING"}, until);
        if (pong.has_error() || !pong->is_error() || pong->text().starts_with("NOAUTH"))
          return pong;
        return error_of(*pong);
      },
      Retry::kRefusalsToo);
  if (answer.has_error()) {
    return Error(ErrorCode::kUnavailable,
                 "redis: no server answers: " + with_tls_advice(answer.error(), address.tls.get()));
  }
  if (!answer->is_error()) {
    const Result<void> serves = refuse_other_shard(connection, until);
    if (serves.has_error()) return serves.error();
    Result<std::optional<std::string>> evicts = look_for_eviction(connection, keys, until);
    if (evicts.has_error()) return Error(evicts.error().code, "redis: " + evicts.error().text);
    return evicts;
  }
  return Error(ErrorCode::kUnavailable,
               fmt::format("redis: the server at {} says: {} Put its password in the environment "
                           "variable REDISCLI_AUTH",
                           to_string(address.at), answer->text()));
}

Result<std::unique_ptr<Backend>> connect(RedisSettings settings) {
  const RedisKeys keys = settings.expire.count() > 0 ? RedisKeys::kExpire : RedisKeys::kStay;
  for (const RedisAddress& address : settings.running) {
    Result<std::optional<std::string>> greeted = greet(address, keys);
    if (greeted.has_error()) return greeted.error();
    if (*greeted) settings.may_evict = **std::move(greeted);
  }
  auto backend =
      std::make_unique<RedisBackend>(settings, std::make_unique<RedisNodes>(settings.running));
  if (const Result<void> swept = backend->forget_abandoned(); swept.has_error()) {
    return Error(ErrorCode::kUnavailable,
                 "redis: cannot remove what a killed program left: " + swept.error().text);
  }
  return std::unique_ptr<Backend>(std::move(backend));
}

}  // namespace

const AdapterKind& redis_adapter() {
  static const AdapterKind kKind = {
      "redis",
      "lists or plain keys in Redis, on local servers that are started for you or on your own",
      "redis[s][://[USER@]HOST:PORT[,HOST:PORT...][/DATABASE]]",
      {kReadsSetting,
       kKeepsSetting,
       kWatchesSetting,
       kTransactionsSetting,
       {"atomic", "multi|watch|script",
        "how a transaction is made atomic: MULTI, WATCH and then MULTI, or a script"},
       {"expire", "0..600000", "with keeps=latest: time to live of a key in milliseconds",
        "0: it stays"},
       {"read", "primary|replica|any",
        "which node serves reads: the primary, one replica per client, or any server each time"},
       {"wait", "0..5", "replicas that must have a write before it is acknowledged", "0"},
       {"replicas", "0..5", "how many replicas are started", "0"},
       {"lag", "LOW..HIGH", "replication lag in milliseconds", "0", "0..1000"},
       {"appendonly", "yes|no", "whether writes go to an append-only file, and so survive a crash"},
       {"appendfsync", "no|everysec|always", "when that file is synced"},
       kDiskSetting,
       {"failover", "restart|promote",
        "after the primary crashes: restart it, or promote a replica"},
       kTlsSetting,
       kCaSetting,
       kCertSetting,
       kKeySetting},
      &make_redis_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_redis_backend(const BackendUrl& url) {
  const Result<RedisSettings> settings = read_redis_settings(url);
  if (settings.has_error()) return settings.error();
  if (!settings->running.empty()) return connect(*settings);
  const Result<std::filesystem::path> program = find_program("redis-server", "redis-server");
  if (program.has_error()) return program.error();
  if (const auto lacks = settings->loop_disk ? LoopDisk::lacks() : std::nullopt) {
    return Error(ErrorCode::kUnavailable, "redis: disk=loop is not possible here: " + *lacks);
  }
  return std::unique_ptr<Backend>(std::make_unique<StartedRedis>(*settings));
}

}  // namespace causalcheck
