#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "checker/declaration.h"
#include "harness/faults/proxy/endpoint.h"
#include "harness/store/backend_url.h"
#include "harness/store/key_value/transaction_steps.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

class TlsContext;

/// Who answers a read: the primary, one replica that a client stays with, or another server of all
/// of them each time.
enum class RedisRead : std::uint8_t { kPrimary, kReplica, kAny };
/// When the append-only file is synced, by the words of Redis's `appendfsync`.
enum class RedisSync : std::uint8_t { kNo, kEverySecond, kAlways };
/// What becomes of a primary that dies: it comes back, or the best replica takes its place.
enum class RedisFailover : std::uint8_t { kRestart, kPromote };
/// What makes a transaction one: MULTI and EXEC; the same after reads under WATCH; a script.
enum class RedisAtomic : std::uint8_t { kMulti, kWatch, kScript };

/// A server, and how to be let in.
struct RedisAddress {
  Endpoint at{};
  std::string password{};  // empty: none. From the environment, and in no text of ours
  std::string user{};      // of an ACL; empty: the default user
  std::uint32_t database = 0;
  std::shared_ptr<const TlsContext> tls{};  // null: plain TCP
  std::string tls_host{};  // what the certificate has to name, also where `at` is a proxy
  bool operator==(const RedisAddress&) const = default;
};

/// How messages are kept in Redis and read.
struct RedisSettings {
  std::vector<RedisAddress> running{};  // the primary first; empty: we start our own
  /// Why those may remove keys of ours (look_for_eviction); empty: they do not.
  std::string may_evict{};
  Keeps keeps = Keeps::kLog;
  /// After which a key is gone by itself, where only the newest is kept; zero: it stays.
  std::chrono::milliseconds expire{};
  TransactionSteps steps = TransactionSteps::kWhole;
  Reads reads = Reads::kLatest;
  RedisRead read = RedisRead::kPrimary;
  std::uint32_t replicas = 0;
  std::uint32_t wait = 0;  // replicas that must have a commit before it is acknowledged
  // Of servers that we start.
  bool append_only = true;
  RedisSync sync = RedisSync::kNo;
  RedisFailover failover = RedisFailover::kRestart;
  Time lag_low{};          // that a commit takes longer from the primary to a replica
  Time lag_high{};         // at most
  bool loop_disk = false;  // each on a disk of its own that can lose its power

  RedisAtomic atomic = RedisAtomic::kMulti;
  bool watches = false;
};

/// What a store with these settings claims, and what they give. docs/reference/stores.md argues it.
[[nodiscard]] Declaration promises_of(const RedisSettings& settings);

/// The settings in `url`. Errors: kRejected, with all that is wrong.
[[nodiscard]] Result<RedisSettings> read_redis_settings(const BackendUrl& url);

}  // namespace causalcheck
