#pragma once

#include <memory>

#include "adapters/stores/redis/redis_client.h"
#include "harness/store/table/watched_store.h"

namespace causalcheck {

/// Plain keys, each write of which is published in its transaction, on a channel with the key's
/// name. A watch subscribes at `server`, and other calls go through `client`.
[[nodiscard]] std::unique_ptr<WatchedStore> redis_watches(RedisClient client, RedisAddress server);

/// What its `invoke` takes beside `list`.
[[nodiscard]] std::vector<Datum> further_redis_verbs();

}  // namespace causalcheck
