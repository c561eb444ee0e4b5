#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "adapters/hosts/cluster/cluster_network.h"
#include "adapters/hosts/virtual_time/requests.h"

namespace causalcheck {

/// The network of the simulator, for a harness that runs in it. Each node is one of its hosts.
class VirtualNetwork final : public ClusterNetwork {
 public:
  VirtualNetwork() { ask(virtual_time::Request::kFreePorts, 0); }
  ~VirtualNetwork() override { ask(virtual_time::Request::kDivert, 0, 0); }

  [[nodiscard]] static int host_of(std::size_t node) { return static_cast<int>(node) + 1; }
  /// Makes `request` for each of `links`.
  static void ask_for(const std::vector<Link>& links, virtual_time::Request request,
                      std::int64_t amount = 0) {
    for (const auto& [from, to] : links) ask(request, host_of(from), host_of(to), amount);
  }

  [[nodiscard]] std::string why_no_cuts() const override { return {}; }
  [[nodiscard]] std::string ip(std::size_t node) const override {
    return ::inet_ntoa({htonl(virtual_time::address_of_host(host_of(node)))});
  }
  [[nodiscard]] std::vector<std::string> shell(std::optional<std::size_t> node,
                                               const std::string& line) const override {
    const int host = node ? host_of(*node) : virtual_time::kClientHost;
    return {"env", virtual_time::kHostVariable + ('=' + std::to_string(host)), "/bin/sh", "-c",
            line};
  }
  [[nodiscard]] Listening listening(std::size_t node, std::uint16_t port) const override {
    const auto listens_on = [&](std::uint32_t address) {
      return ask(virtual_time::Request::kListens, host_of(node), address, port) == 1;
    };
    if (listens_on(virtual_time::address_of_host(host_of(node)))) return Listening::kYes;
    return listens_on(INADDR_LOOPBACK) ? Listening::kElsewhere : Listening::kNo;
  }

  [[nodiscard]] Result<void> cut(const std::vector<Link>& links) override {
    ask_for(links, virtual_time::Request::kCutLink);
    return {};
  }
  [[nodiscard]] Result<void> heal(const std::vector<Link>& links) override {
    ask_for(links, virtual_time::Request::kHealLink);
    return {};
  }

  [[nodiscard]] Result<TcpProxy::MakeSocket> sockets_of_proxy() override {
    return TcpProxy::MakeSocket([] { return ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); });
  }
  [[nodiscard]] Result<void> divert(const std::vector<Endpoint>& ports) override {
    for (const Endpoint& port : ports)
      ask(virtual_time::Request::kDivert, ntohl(::inet_addr(port.host.c_str())), port.port);
    return {};
  }
};

}  // namespace causalcheck
