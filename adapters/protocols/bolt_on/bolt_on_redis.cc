#include "adapters/protocols/bolt_on/bolt_on_redis.h"

#include <map>
#include <mutex>
#include <utility>

#include "adapters/protocols/bolt_on/shim.h"
#include "adapters/protocols/sites/site_session.h"
#include "adapters/stores/redis/redis_client.h"
#include "adapters/stores/redis/started_redis.h"
#include "adapters/support/servers/programs.h"

namespace causalcheck {
namespace {

// Redis keeps what arrives last, and the shims take the larger version for the newer one. So the
// clock of a write is raised above that of the value which it replaces. ARGV: the value, and what a
// tick of the clock adds to a version. Answers the version.
constexpr std::string_view kSetAsNewest =
    "local old = tonumber(string.match(redis.call('GET', KEYS[1]) or '0', '^%d+')) "
    "local digits = string.match(ARGV[1], '^%d+') "
    "local new, tick = tonumber(digits), tonumber(ARGV[2]) "
    "if new <= old then new = old - old % tick + tick + new % tick end "
    "redis.call('SET', KEYS[1], string.format('%.0f', new) .. string.sub(ARGV[1], #digits + 1)) "
    "return new";

class ShimSession final : public SnapshotSession {
 public:
  ShimSession(const std::vector<std::string>& topics, std::vector<std::string> names, Shim& shim,
              RedisClient redis)
      : SnapshotSession(topics), names_(std::move(names)), shim_(shim), redis_(std::move(redis)) {}

 private:
  Result<Ack> put(KeyId key, const Message& message, Time deadline) override {
    ShimValue value = shim_.stamp(message);
    const Result<RedisReply> done =
        redis_.write({"EVAL", kSetAsNewest, "1", names_[key], encode_shim_value(value),
                      std::to_string(Shim::kWritersMax)},
                     redis_.real(deadline));
    if (done.has_error()) return done.error();
    if (!done->is_number()) return Error(ErrorCode::kUndecodable, "the answer is no version");
    value.entry.slot = done->number();
    shim_.wrote(key, value);
    return Ack{value.entry.slot};
  }

  Result<std::vector<std::optional<Entry>>> get(std::span<const KeyId> keys,
                                                Time deadline) override {
    for (const KeyId key : keys) {
      const Result<void> looked = shim_.look(key, [&](KeyId one) { return fetch(one, deadline); });
      if (looked.has_error()) return looked.error();
    }
    return shim_.read(keys);
  }

  Result<std::optional<ShimValue>> fetch(KeyId key, Time deadline) {
    const Result<RedisReply> reply = redis_.read({"GET", names_[key]}, redis_.real(deadline));
    if (reply.has_error()) return reply.error();
    if (reply->is_nil()) return std::optional<ShimValue>();
    Result<ShimValue> value =
        decode_shim_value(reply->is_text() ? reply->text() : "", names_.size());
    if (value.has_error()) return value.error();
    return std::optional(*std::move(value));
  }

  const std::vector<std::string> names_;  // of the keys in Redis
  Shim& shim_;
  RedisClient redis_;
};

class ShimmedRedis final : public StartedRedis {
 public:
  using StartedRedis::StartedRedis;

  [[nodiscard]] BackendDeclaration declare() const override {
    BackendDeclaration declared = StartedRedis::declare();
    declared.promises = causal_keys();
    declared.concurrency = Concurrency::kNone;
    return declared;
  }

  Result<void> reset(const RunInfo& run) override {
    topics_ = run.topics;
    shims_.clear();
    return StartedRedis::reset(run);
  }

  // A shim is its client's, and outlives its connections.
  Result<std::unique_ptr<Session>> open(const ClientInfo& client, Runtime& runtime,
                                        const ResumeToken*) override {
    Result<RedisClient> redis = connect(client, runtime);
    if (redis.has_error()) return redis.error();
    if (client.id >= Shim::kWritersMax) return Error(ErrorCode::kRejected, "too many clients");
    const std::lock_guard lock(mutex_);
    Shim& shim = shims_.try_emplace(client.id, topics_.size(), client.id).first->second;
    return std::unique_ptr<Session>(
        std::make_unique<ShimSession>(topics_, message_keys(), shim, *std::move(redis)));
  }

  Result<std::vector<Entry>> drain(std::string_view topic, std::string_view node,
                                   Runtime& runtime) override {
    Result<std::vector<Entry>> entries = StartedRedis::drain(topic, node, runtime);
    if (entries.has_error()) return entries;
    for (Entry& entry : *entries) {
      Result<ShimValue> value = decode_shim_value(entry.payload, topics_.size());
      entry = value.has_value() ? std::move(value->entry) : Entry{.unreadable = true};
    }
    return entries;
  }

 private:
  std::vector<std::string> topics_{};
  std::mutex mutex_{};
  std::map<ClientId, Shim> shims_{};
};

}  // namespace

Result<std::unique_ptr<Backend>> make_bolt_on_redis(const BoltOnRedis& store) {
  const Result<std::filesystem::path> program = find_program("redis-server", "redis-server");
  if (program.has_error()) return program.error();
  RedisSettings settings;
  settings.keeps = Keeps::kLatest;
  settings.read = RedisRead::kAny;
  settings.replicas = store.replicas;
  settings.lag_low = store.lag_low;
  settings.lag_high = store.lag_high;
  return std::unique_ptr<Backend>(std::make_unique<ShimmedRedis>(settings));
}

}  // namespace causalcheck
