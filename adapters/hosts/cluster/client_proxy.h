#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "adapters/hosts/cluster/cluster_file.h"
#include "adapters/hosts/cluster/cluster_network.h"
#include "harness/faults/proxy/tcp_proxy.h"

namespace causalcheck {

/// Stands between the adapter program and the ports of the nodes, where faults act on the bytes.
/// It listens on the nodes' own addresses, in the namespace of the clients, so it also gets the
/// connections of a client that has learned an address from the cluster.
class ClientProxy {
 public:
  /// Errors: the machine has no namespaces, or cannot route by port.
  [[nodiscard]] static Result<std::unique_ptr<ClientProxy>> start(
      ClusterNetwork& network, const std::vector<NodePlace>& places);

  [[nodiscard]] const std::vector<ProxyLink*>& links() const { return links_; }

 private:
  explicit ClientProxy(TcpProxy::MakeSocket make_socket) : proxy_(std::move(make_socket)) {}

  TcpProxy proxy_;
  std::vector<ProxyLink*> links_{};
};

}  // namespace causalcheck
