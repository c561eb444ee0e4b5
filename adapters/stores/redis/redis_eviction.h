#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapters/stores/redis/redis_connection.h"

namespace causalcheck {

/// Whether our keys have an expiry.
enum class RedisKeys : std::uint8_t { kStay, kExpire };

/// What a server does with our keys when it is full: whatever it removes looks like lost messages.
///
/// Nothing, with `noeviction`, with the `volatile-*` policies where our keys stay, and without a
/// `maxmemory`: nullopt. A sentence when neither INFO nor CONFIG tells, as on managed services that
/// keep them to themselves. Errors: kUnavailable when it removes ours as well, or does not answer.
[[nodiscard]] Result<std::optional<std::string>> look_for_eviction(
    RedisConnection& connection, RedisKeys keys, RedisConnection::Clock::time_point until);

}  // namespace causalcheck
