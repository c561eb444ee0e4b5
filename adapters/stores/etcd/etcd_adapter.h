#pragma once

#include <memory>

#include "harness/backend.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// Its name, its settings and what they mean.
const AdapterKind& etcd_adapter();

/// `etcd://HOST:PORT,...`: a log in the etcd cluster with these client ports (EtcdBackend). `etcd`
/// alone: in a cluster of its own, which goes with it (StartedEtcdBackend).
///
/// Errors: kRejected for a setting or an address that it does not
/// know, kUnavailable for nodes that are not reached or cannot be started.
[[nodiscard]] Result<std::unique_ptr<Backend>> make_etcd_backend(const BackendUrl& url);

}  // namespace causalcheck
