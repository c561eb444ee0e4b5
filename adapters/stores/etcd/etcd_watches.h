#pragma once

#include <memory>

#include "adapters/stores/etcd/etcd_client.h"
#include "adapters/stores/etcd/etcd_session.h"
#include "harness/store/table/watched_store.h"

namespace causalcheck {

/// Plain keys and their watches, in a cluster that was started for them. `run` outlives
/// the result.
[[nodiscard]] std::unique_ptr<WatchedStore> etcd_watches(const EtcdRun& run, EtcdClient client);

}  // namespace causalcheck
