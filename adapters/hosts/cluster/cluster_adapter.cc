#include "adapters/hosts/cluster/cluster_adapter.h"

#include <memory>
#include <utility>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "adapters/hosts/cluster/cluster_file.h"
#include "harness/store/backend_url.h"

namespace causalcheck {
namespace {

Result<std::unique_ptr<Backend>> make_cluster_backend(const BackendUrl& url) {
  SettingsReader settings(url, cluster_adapter());
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (url.address.empty()) {
    return Error(
        ErrorCode::kRejected,
        "cluster: it needs a file, as in cluster:etcd.json; see docs/reference/clusters.md");
  }
  Attempt<ClusterFile> file = read_cluster_file(url.address);
  if (!file) return Error(ErrorCode::kRejected, file.error().text);
  auto backend = std::make_unique<ClusterBackend>(*std::move(file));
  if (const Result<void> started = backend->start(); started.has_error()) {
    return Error(ErrorCode::kUnavailable, url.address + ": " + started.error().text);
  }
  return std::unique_ptr<Backend>(std::move(backend));
}

}  // namespace

const AdapterKind& cluster_adapter() {
  static const AdapterKind kKind = {
      "cluster",
      "any replicated server, started from a file and tested through an adapter program",
      "cluster:FILE",
      {},
      &make_cluster_backend};
  return kKind;
}

}  // namespace causalcheck
