#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/redis/redis_client.h"
#include "harness/backend.h"
#include "harness/key_value_methods.h"
#include "harness/key_value_store.h"
#include "harness/key_value_transactions.h"

namespace causalcheck {

/// Since when a key may have expired, told by what the clients of a run wrote. From any thread.
///
/// A key lives on for a fixed time after the server has taken its newest value, and so at least as
/// long after that value was sent.
class RedisExpiry {
 public:
  using Clock = RedisConnection::Clock;

  explicit RedisExpiry(const RedisSettings& settings)
      : life_(settings.expire),
        // Replicas look at their own clock, and those of other machines may differ.
        one_clock_(settings.running.empty() || settings.read == RedisRead::kPrimary) {}

  /// "2000", as PX takes it; nullopt: keys stay.
  [[nodiscard]] std::optional<std::string> life() const;

  /// A value is being sent to `key`.
  void sending(std::string_view key, Clock::time_point now);
  /// A value that was sent at `sent` was acknowledged.
  void taken(std::string_view key, Clock::time_point sent);
  /// Asked before a request is sent: up to when an answer that `key` is not there says that nobody
  /// wrote it, or somebody deleted it.
  [[nodiscard]] Clock::time_point certain_until(std::string_view key);
  /// A new run: nobody wrote anything.
  void forget();

 private:
  struct Sent {
    Clock::time_point first{};       // of all values
    Clock::time_point last_taken{};  // of those that were acknowledged
  };
  const std::chrono::milliseconds life_;  // zero: for ever
  const bool one_clock_;
  std::mutex mutex_{};
  std::map<std::string, Sent, std::less<>> keys_{};  // guarded
};

/// Plain keys of Redis, as one client reaches them: SET, GET and DEL, MGET for several, a script
/// that compares before it sets, and for a transaction what RedisAtomic says.
///
/// What is certain to have happened is as for a log (RedisSession). Where keys expire, an answer
/// that there is nothing is an error once the key may have expired: nobody can tell that from what
/// was lost.
class RedisValues final : public KeyValues,
                          public ComparesAndSets,
                          public GetsMany,
                          public TransactsKeys,
                          public ListsKeys,
                          public ExpiresKeys,
                          public LimitsMethods {
 public:
  /// The name of a key starts with `prefix`. `expiry` outlives this object.
  RedisValues(std::string prefix, RedisExpiry& expiry, RedisClient client)
      : prefix_(std::move(prefix)), expiry_(expiry), client_(std::move(client)) {}

  [[nodiscard]] Result<Ack> put(std::string_view key, std::string_view value, Runtime& runtime,
                                Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> get(std::string_view key, Runtime& runtime,
                                                 Time deadline) override;
  [[nodiscard]] Result<Ack> remove(std::string_view key, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<Ack> compare_and_set(std::string_view key, const Entry* expected,
                                            const std::string_view* value, Runtime& runtime,
                                            Time deadline) override;
  [[nodiscard]] Result<std::vector<std::optional<Entry>>> get_all(
      const std::vector<std::string_view>& keys, Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<std::vector<StepAnswer>> transact(const std::vector<KeyStep>& steps,
                                                         Runtime& runtime, Time deadline) override;
  [[nodiscard]] Result<std::vector<ListedKey>> list(std::string_view prefix, Runtime& runtime,
                                                    Time deadline) override;
  [[nodiscard]] Result<Ack> put_expiring(std::string_view key, std::string_view value,
                                         std::chrono::milliseconds ttl, Runtime& runtime,
                                         Time deadline) override;
  /// SCAN goes through all keys of a server, so only of our own. Where every key expires, neither
  /// method could tell what went missing.
  [[nodiscard]] bool allows(Method) const override {
    return client_.settings().running.empty() && !expiry_.life();
  }

 private:
  /// The answers to `requests`, each about one key, which `server` makes as one.
  [[nodiscard]] Result<RedisReply> as_one(std::vector<RedisConnection::Words> requests,
                                          RedisConnection& server, bool reads,
                                          RedisClient::Clock::time_point until);
  [[nodiscard]] std::string name_of(std::string_view key) const {
    return prefix_ + std::string(key);
  }

  const std::string prefix_;
  RedisExpiry& expiry_;
  RedisClient client_;
};

}  // namespace causalcheck
