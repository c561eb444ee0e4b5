#include "adapters/stores/redis/redis_settings.h"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <cstdlib>
#include <string_view>

#include "adapters/stores/redis/redis_adapter.h"
#include "adapters/support/remote/server_list.h"
#include "adapters/support/remote/tls.h"
#include "harness/backend.h"
#include "harness/store/key_value/key_value_backend.h"

namespace causalcheck {
namespace {

// What the settings give under all that can be done to them here.
GuaranteeSet offered(const RedisSettings& settings, const Declaration& promises) {
  const bool started = settings.running.empty();
  // Without its file a server comes back empty. With `everysec` an answer may leave before what it
  // answers is in the file: Redis puts off the write while the last sync goes on ("Persistence" in
  // its manual). Through a loss of power only what was synced survives.
  const bool written = settings.append_only && settings.sync != RedisSync::kEverySecond;
  const bool durable = written && (!settings.loop_disk || settings.sync == RedisSync::kAlways);
  // A primary does not wait for its replicas, and WAIT does not mend that: acknowledged commits
  // "can still be lost during a failover", says its page.
  const bool promotes = settings.failover == RedisFailover::kPromote;
  GuaranteeSet least{Guarantee::kOutcome, Guarantee::kIntegrity};
  if (started && (!durable || promotes)) return least;
  if (!settings.may_evict.empty()) return least;
  if (settings.read == RedisRead::kPrimary) return all_judged(promises);
  // A replica lags, by how much nobody says, and one that comes back may begin with what it had
  // long ago. A feed's cursor only moves on, and every replica follows one and the same log.
  if (promises.reads == Reads::kFeed) {
    GuaranteeSet feed = all_judged(promises);
    feed.erase(Guarantee::kRealTime);
    return feed;
  }
  if (!promises.waived.contains(Guarantee::kNoLostWrites)) least.insert(Guarantee::kNoLostWrites);
  least.insert(Guarantee::kIdentity);
  // The primary alone looks at what a condition asks for.
  least.insert(Guarantee::kNoLostUpdates);
  // A replica is sent a transaction as one, and runs it as one.
  least.insert(Guarantee::kReadCommitted);
  least.insert(Guarantee::kReadAtomic);
  return least;
}

Result<std::vector<RedisAddress>> parse_addresses(std::string_view text,
                                                  const std::shared_ptr<const TlsContext>& tls) {
  constexpr std::uint16_t kRedisPort = 6379;
  const auto wrong = [](std::string_view why) {
    return Error(ErrorCode::kRejected,
                 fmt::format("redis: {}; write the primary first and replicas after it, as in "
                             "redis://[USER@]127.0.0.1:6379,127.0.0.1:6380[/DATABASE]; put a "
                             "password in the environment variable REDISCLI_AUTH",
                             why));
  };
  std::vector<RedisAddress> addresses;
  if (text.empty()) return addresses;
  const ServerList list = split_server_list(text);
  // As redis-cli has it: a password in the environment is in no output and no process list.
  const char* const password = std::getenv("REDISCLI_AUTH");
  if (list.has_password) return wrong("the address holds a password");
  if (!list.user.empty() && password == nullptr) return wrong("the user has no password");
  std::uint32_t database = 0;
  const char* const end = list.path.data() + list.path.size();
  const auto [stop, error] = std::from_chars(list.path.data(), end, database);
  if (!list.path.empty() && (error != std::errc() || stop != end)) {
    return wrong(fmt::format("'{}' is not a database number", list.path));
  }
  for (const std::string_view host : list.hosts) {
    const Attempt<Endpoint> at = parse_endpoint(with_default_port(host, kRedisPort));
    if (!at) return wrong(at.error().text);
    addresses.push_back({*at, password == nullptr ? "" : password, std::string(list.user), database,
                         tls, at->host});
  }
  return addresses;
}

}  // namespace

Declaration promises_of(const RedisSettings& settings) {
  // A plain key has no number: of two writes nobody can say which one came first.
  Declaration promises = settings.keeps == Keeps::kLatest
                             ? linearizable_values(Revisions::kNone)
                             : linearizable_log(Slots::kContiguous, settings.reads);
  if (settings.expire.count() > 0) {
    // At the end a key may have expired, and what follows from it on another topic is still there.
    promises.waived.insert(Guarantee::kNoLostWrites);
    promises.scope = Scope::kTopic;
  }
  promises.offers = offered_by(settings.steps, offered(settings, promises));
  return promises;
}

Result<RedisSettings> read_redis_settings(const BackendUrl& url) {
  constexpr RedisRead kRead[] = {RedisRead::kPrimary, RedisRead::kReplica, RedisRead::kAny};
  constexpr RedisSync kSync[] = {RedisSync::kNo, RedisSync::kEverySecond, RedisSync::kAlways};
  constexpr RedisAtomic kAtomic[] = {RedisAtomic::kMulti, RedisAtomic::kWatch,
                                     RedisAtomic::kScript};
  SettingsReader reader(url, redis_adapter());
  RedisSettings settings;
  settings.reads = reader.reads();
  settings.watches = reader.is("watches", "on");
  settings.keeps = reader.keeps_latest() || settings.watches ? Keeps::kLatest : Keeps::kLog;
  settings.steps = transaction_steps(reader);
  settings.atomic = kAtomic[reader.choice("atomic")];
  settings.expire = std::chrono::milliseconds(reader.number("expire"));
  settings.read = kRead[reader.choice("read")];
  settings.replicas = static_cast<std::uint32_t>(reader.number("replicas"));
  settings.wait = static_cast<std::uint32_t>(reader.number("wait"));
  settings.append_only = reader.is("appendonly", "yes");
  settings.sync = kSync[reader.choice("appendfsync")];
  settings.failover =
      reader.is("failover", "restart") ? RedisFailover::kRestart : RedisFailover::kPromote;
  settings.loop_disk = reader.is("disk", "loop");
  const NumberRange lag = reader.range("lag");
  settings.lag_low = std::chrono::milliseconds(lag.low);
  settings.lag_high = std::chrono::milliseconds(lag.high);
  const TlsSettings tls_settings(reader, url);
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  if (const Result<void> alone = settings.watches ? refuse_beside("watches", url) : Result<void>();
      alone.has_error()) {
    return alone.error();
  }
  if (const Result<void> fits = refuse_steps_of_a_log(url); fits.has_error()) return fits.error();
  if (settings.atomic != RedisAtomic::kMulti &&
      (settings.keeps == Keeps::kLog || settings.steps != TransactionSteps::kWhole)) {
    return Error(ErrorCode::kRejected,
                 "redis: atomic= is for whole transactions; it needs keeps=latest, and no "
                 "transactions=apart");
  }
  if (settings.expire.count() > 0 && settings.keeps == Keeps::kLog) {
    return Error(ErrorCode::kRejected,
                 "redis: expire= is for keys, and a log has none; add keeps=latest");
  }
  const auto tls = tls_settings.load();
  if (tls.has_error()) return tls.error();
  const Result<std::vector<RedisAddress>> running = parse_addresses(url.address, *tls);
  if (running.has_error()) return running.error();
  settings.running = *running;
  if (!settings.running.empty()) {
    const Result<void> fits = refuse_beside_address(
        url, {"appendfsync", "appendonly", "disk", "failover", "lag", "replicas"});
    if (fits.has_error()) return fits.error();
    settings.replicas = static_cast<std::uint32_t>(settings.running.size() - 1);
  }
  const auto needs_replicas = [&](std::string_view what) {
    return Error(ErrorCode::kRejected,
                 fmt::format("redis: {} needs more replicas than there are ({}); add "
                             "replicas=N, or name running ones after the primary",
                             what, settings.replicas));
  };
  if (settings.read != RedisRead::kPrimary && settings.replicas == 0) {
    return needs_replicas(settings.read == RedisRead::kAny ? "read=any" : "read=replica");
  }
  if (settings.wait > settings.replicas)
    return needs_replicas(fmt::format("wait={}", settings.wait));
  if (settings.failover == RedisFailover::kPromote && settings.replicas == 0) {
    return needs_replicas("failover=promote");
  }
  if (lag.high > 0 && settings.replicas == 0) return needs_replicas("lag=");
  return settings;
}

}  // namespace causalcheck
