#include "adapters/hosts/cluster/client_proxy.h"

namespace causalcheck {

Result<std::unique_ptr<ClientProxy>> ClientProxy::start(ClusterNetwork& network,
                                                        const std::vector<NodePlace>& places) {
  Result<TcpProxy::MakeSocket> make_socket = network.sockets_of_proxy();
  if (make_socket.has_error()) return make_socket.error();
  std::unique_ptr<ClientProxy> self(new ClientProxy(*std::move(make_socket)));
  std::vector<Endpoint> ports;
  for (const NodePlace& place : places) {
    const Endpoint& port = ports.emplace_back(Endpoint{place.ip, place.port});
    const Result<ProxyLink*> link = self->proxy_.add(port, port);
    if (link.has_error()) return link.error();
    self->links_.push_back(*link);
  }
  if (const Result<void> diverted = network.divert(ports); !diverted) return diverted.error();
  return self;
}

}  // namespace causalcheck
