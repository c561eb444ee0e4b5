#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& redis_adapter();

/// `redis`: a log in Redis servers that are started for it (StartedRedis), with the first run.
/// `redis://HOST:PORT[,HOST:PORT...]`: in servers that run, the primary first (RedisBackend).
///
/// Errors: kRejected for a setting or an address that it does not know;
/// kUnavailable when there is no redis-server to start.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_redis_backend(const BackendUrl& url);

}  // namespace causalcheck
