#include "adapters/hosts/cluster/cluster_adapter.h"

#include <memory>
#include <utility>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "adapters/hosts/cluster/cluster_file.h"
#include "adapters/hosts/cluster/simulated_cluster.h"
#include "harness/store/backend_url.h"

namespace causalcheck {
namespace {

Result<std::unique_ptr<Backend>> make_cluster_backend(const BackendUrl& url) {
  SettingsReader settings(url, cluster_adapter());
  const bool leaves_it_to_file = settings.is("simulate", "file");
  const bool simulates = settings.is("simulate", "yes");
  if (const Result<void> known = settings.finish(); known.has_error()) return known.error();
  if (url.address.empty()) {
    return Error(
        ErrorCode::kRejected,
        "cluster: it needs a file, as in cluster:etcd.json; see docs/reference/clusters.md");
  }
  Attempt<ClusterFile> file = read_cluster_file(url.address);
  if (!file) return Error(ErrorCode::kRejected, file.error().text);
  if (simulates || (leaves_it_to_file && file->simulate)) {
    Result<std::unique_ptr<Backend>> made = SimulatedCluster::make(*file, url.address);
    if (made.has_error()) return Error(made.error().code, url.address + ": " + made.error().text);
    return made;
  }
  file->simulate = false;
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
      {{"simulate", "file|yes|no", "run in virtual time; by default if the file says so"}},
      &make_cluster_backend};
  return kKind;
}

}  // namespace causalcheck
