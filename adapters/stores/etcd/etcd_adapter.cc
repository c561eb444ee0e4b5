#include "adapters/stores/etcd/etcd_adapter.h"

#include <utility>

#include "adapters/stores/etcd/etcd_backend.h"
#include "adapters/stores/etcd/started_etcd.h"
#include "adapters/support/remote/tls.h"
#include "harness/store/table/watched_store.h"

namespace causalcheck {

const AdapterKind& etcd_adapter() {
  static const AdapterKind kKind = {
      "etcd",
      "an etcd cluster, as a log ordered by revision or as a key-value store",
      "etcd[://[USER@]HOST:PORT,...]",
      {kReadsSetting,
       kKeepsSetting,
       kWatchesSetting,
       kTransactionsSetting,
       {"read", "linearizable|serializable", "quorum reads, or local reads from one node"},
       {"node", "any|own|leader|follower",
        "the node that a client uses: a different one each time, a fixed one, the leader, or a "
        "follower for reads and the leader for writes"},
       {"nodes", "3|1", "number of nodes to start, if no address is given"},
       kTlsSetting,
       kCaSetting,
       kCertSetting,
       kKeySetting},
      &make_etcd_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_etcd_backend(const BackendUrl& url) {
  const Result<EtcdSettings> settings = read_etcd_settings(url);
  if (settings.has_error()) return settings.error();
  if (settings->authorities.empty()) {
    Result<std::unique_ptr<StartedEtcd>> started = StartedEtcd::start(*settings, url);
    if (started.has_error()) return started.error();
    return std::unique_ptr<Backend>(*std::move(started));
  }
  Result<std::unique_ptr<EtcdBackend>> backend = EtcdBackend::connect(*settings);
  if (backend.has_error()) return backend.error();
  return std::unique_ptr<Backend>(*std::move(backend));
}

}  // namespace causalcheck
