#include "adapters/etcd/etcd_adapter.h"

#include <utility>

#include "adapters/etcd/etcd_backend.h"
#include "adapters/etcd/started_etcd.h"
#include "adapters/remote/tls.h"

namespace causalcheck {

const AdapterKind& etcd_adapter() {
  static const AdapterKind kKind = {
      "etcd",
      "keys of an etcd cluster, in the order of their revisions, or as they are",
      "etcd[://[USER@]HOST:PORT,...]",
      {kReadsSetting,
       kKeepsSetting,
       kTransactionsSetting,
       {"read", "linearizable|serializable",
        "whether a read asks the majority, or takes what one node has"},
       {"node", "any|own|leader|follower",
        "whom a client asks: another node each time, one of its own, who leads, or who does not to "
        "read and who leads to write"},
       {"nodes", "3|1", "how many are started, when no address is given"},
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
