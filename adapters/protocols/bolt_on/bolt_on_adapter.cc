#include "adapters/protocols/bolt_on/bolt_on_adapter.h"

#include <chrono>

#include "adapters/protocols/bolt_on/bolt_on_redis.h"
#include "adapters/protocols/network/link_settings.h"
#include "adapters/protocols/sites/site_backend.h"

namespace causalcheck {

const AdapterKind& bolt_on_adapter() {
  static const AdapterKind kKind = {
      "bolt-on",
      "a shim that makes an eventually consistent store causal, after Bolt-on",
      "bolt-on",
      {{"store", "simulated|redis",
        "the store below the shim: simulated sites, or local Redis servers"},
       {"replicas", "1..5", "with store=redis: how many replicas are started", "2"},
       {"lag", "LOW..HIGH", "with store=redis: replication lag in milliseconds", "0..2", "0..1000"},
       kSitesSetting,
       {"look", "0..1000000", "polling interval in microseconds; with 0, at each arrival", "20"},
       kSiteDelaySetting,
       kLossSetting,
       kDuplicateSetting,
       kPartitionSetting,
       kCutSetting,
       kLinksSetting},
      &make_bolt_on_backend};
  return kKind;
}

Result<BoltOnSettings> read_bolt_on_settings(const BackendUrl& url) {
  SettingsReader reader(url, bolt_on_adapter());
  reader.refuse_address();
  BoltOnSettings settings;
  settings.sites = read_site_settings(reader);
  settings.look = std::chrono::microseconds(reader.number("look"));
  const NumberRange lag = reader.range("lag");
  const BoltOnRedis redis{static_cast<std::uint32_t>(reader.number("replicas")),
                          std::chrono::milliseconds(lag.low), std::chrono::milliseconds(lag.high)};
  if (reader.is("store", "redis")) settings.redis = redis;
  if (const Result<void> known = reader.finish(); known.has_error()) return known.error();
  for (const auto& [key, value] : url.settings) {
    const bool is_of_redis = key == "replicas" || key == "lag";
    if (key == "store" || is_of_redis == settings.redis.has_value()) continue;
    return Error(
        ErrorCode::kRejected,
        "bolt-on: " + key +
            (is_of_redis ? "= is for real servers; add store=redis"
                         : "= is for the simulated store; store=redis has replicas= and lag="));
  }
  return settings;
}

Result<std::unique_ptr<Backend>> make_bolt_on_backend(const BackendUrl& url) {
  const Result<BoltOnSettings> settings = read_bolt_on_settings(url);
  if (settings.has_value() && settings->redis) return make_bolt_on_redis(*settings->redis);
  return make_site_backend<BoltOnStore>(settings);
}

}  // namespace causalcheck
