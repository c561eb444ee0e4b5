#include "adapters/protocols/bolt_on/bolt_on_redis.h"

namespace causalcheck {

Result<std::unique_ptr<Backend>> make_bolt_on_redis(const BoltOnRedis&) {
  return Error(ErrorCode::kUnavailable,
               "bolt-on: store=redis is not in this build; install libhiredis-dev and build again");
}

}  // namespace causalcheck
