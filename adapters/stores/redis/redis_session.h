#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/stores/redis/redis_client.h"
#include "adapters/stores/redis/redis_settings.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"

namespace causalcheck {

/// Redis runs one script at a time, so nobody comes between the length and the push. Replicas and
/// the append-only file get all of it as one transaction. KEYS: of all names, the topic, the log.
inline constexpr std::string_view kRedisAppend =
    "local slot = redis.call('LLEN', KEYS[2]) "
    "if slot == 0 then for i = 2, #KEYS do redis.call('SADD', KEYS[1], KEYS[i]) end end "
    "redis.call('RPUSH', KEYS[2], slot .. ':' .. ARGV[1]) "
    "if KEYS[3] then redis.call('RPUSH', KEYS[3], ARGV[2] .. ':' .. slot .. ':' .. ARGV[1]) end "
    "return slot";

/// What the sessions of one run share: the names of its keys.
///
/// None of them expires unless it is asked for: a server that is full removes those that do first
/// of all. They stand in a set, by which the next program finds what one that was killed has left.
/// All names have one hash tag, so that a node of a cluster has all of them or none.
struct RedisRun {
  RunInfo info{};
  std::string owner{};    // the owner's mark
  KeyValueKeys values{};  // where only the newest message of a topic is kept
  /// `causalcheck:{run}:OWNER:ID:t:TOPIC`, a list for each topic; a message's slot is its place
  /// there.
  [[nodiscard]] std::string topic_key(std::string_view topic) const;
  /// What the names of `values` start with.
  [[nodiscard]] std::string value_prefix() const;
  /// A list of the messages of all topics, for feeds.
  [[nodiscard]] std::string log_key() const;
  /// Written when somebody wants to know how far a replica has come.
  [[nodiscard]] std::string mark_key() const;
  [[nodiscard]] std::optional<std::size_t> index_of(std::string_view topic) const;
};

/// The set of the names of all keys that are there, of all runs.
inline constexpr std::string_view kRedisKeys = "causalcheck:{run}:keys";
/// The owner's mark in the name of a key; empty when it is none of ours.
[[nodiscard]] std::string_view owner_of_key(std::string_view key);

/// The element of a topic's list as an entry: "SLOT:DELETED:PAYLOAD", where DELETED is 0 or 1;
/// nullopt when it is none that we write.
[[nodiscard]] std::optional<Entry> parse_redis_entry(std::string_view text);

/// One client of a log in Redis.
///
/// A commit is one script, which appends and answers the place. Certain is that nothing happened
/// when nothing was sent, or when the server refuses before it begins (error_of). All else may have
/// happened, a WAIT that not enough replicas answered to as well: it takes nothing back.
class RedisSession final : public Session {
 public:
  /// All but `client` outlive the session.
  RedisSession(const RedisRun& run, const RedisSettings& settings, RedisClient client,
               Runtime& runtime)
      : run_(run), settings_(settings), client_(std::move(client)), runtime_(runtime) {}

  /// Goes on where `token` says. Errors: kRejected when close() gave no such token.
  [[nodiscard]] Result<void> resume(const ResumeToken& token);

  [[nodiscard]] Result<Ack> commit(const Message& message, Time deadline) override;
  [[nodiscard]] Result<std::optional<Entry>> poll(std::string_view topic, Time deadline) override;
  [[nodiscard]] Result<std::vector<Delivered>> receive(Time deadline) override;
  [[nodiscard]] Result<ResumeToken> close() override;

 private:
  [[nodiscard]] Result<std::vector<Delivered>> next(RedisClient::Clock::time_point until);

  const RedisRun& run_;
  const RedisSettings& settings_;
  RedisClient client_;
  Runtime& runtime_;
  std::int64_t position_ = 0;  // of a feed: how many messages were handed over
};

}  // namespace causalcheck
