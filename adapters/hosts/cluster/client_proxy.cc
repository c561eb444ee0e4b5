#include "adapters/hosts/cluster/client_proxy.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

namespace causalcheck {

Result<std::unique_ptr<ClientProxy>> ClientProxy::start(ClusterNetwork& network,
                                                        const std::vector<NodePlace>& places) {
  if (!network.why_no_cuts().empty()) return Error(ErrorCode::kUnavailable, network.why_no_cuts());
  Result<std::unique_ptr<Supervisor>> inside = Supervisor::start();
  if (inside.has_error()) return inside.error();
  for (const std::string& space : network.namespaces_of_clients()) {
    if (const Result<std::string> entered = (*inside)->ask("enter " + space); !entered)
      return entered.error();
  }
  std::unique_ptr<ClientProxy> self(new ClientProxy(*std::move(inside)));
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

int ClientProxy::make_socket() {
  const Result<int> made = inside_->make_socket();
  if (made.has_error()) return -1;
  const int on = 1;
  if (::setsockopt(*made, SOL_IP, IP_TRANSPARENT, &on, sizeof on) == 0 &&
      ::setsockopt(*made, SOL_SOCKET, SO_MARK, &ClusterNetwork::kMarkOfProxy, sizeof(int)) == 0)
    return *made;
  ::close(*made);
  return -1;
}

}  // namespace causalcheck
