#pragma once

#include <memory>

#include "adapters/etcd/etcd_client.h"
#include "adapters/etcd/etcd_session.h"
#include "harness/api_store/watched_store.h"

namespace causalcheck {

/// Plain keys and their watches, in a cluster that was started for them. `run` outlives
/// the result.
[[nodiscard]] std::unique_ptr<WatchedStore> etcd_watches(const EtcdRun& run, EtcdClient client);

}  // namespace causalcheck
