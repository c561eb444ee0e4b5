#pragma once

#include <memory>

#include "adapters/protocols/bolt_on/bolt_on_store.h"
#include "harness/backend.h"

namespace causalcheck {

/// Shims over a Redis primary and its replicas, which start with the first run. Each client has a
/// shim of its own, and asks any of the servers each time.
///
/// Errors: kUnavailable, without redis-server or in a build without its client library.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_bolt_on_redis(const BoltOnRedis& store);

}  // namespace causalcheck
