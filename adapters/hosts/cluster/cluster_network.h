#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/faults/proxy/endpoint.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The addresses of a cluster's nodes, and the links between them.
class ClusterNetwork {
 public:
  /// From a node to a node, by index.
  using Link = std::pair<std::size_t, std::size_t>;
  enum class Listening : std::uint8_t { kNo, kElsewhere, kYes };

  virtual ~ClusterNetwork() = default;

  /// Why no link can be cut, and what to do about it. Empty if they can.
  [[nodiscard]] virtual std::string why_no_cuts() const = 0;
  [[nodiscard]] virtual std::string ip(std::size_t node) const = 0;
  /// The words that run the shell command `line` on `node`, or without one beside the clients.
  [[nodiscard]] virtual std::vector<std::string> shell(std::optional<std::size_t> node,
                                                       const std::string& line) const = 0;
  /// Whether something on `node` accepts TCP connections to its address and `port`.
  [[nodiscard]] virtual Listening listening(std::size_t node, std::uint16_t port) const = 0;

  /// Packets on `links` are dropped silently until `heal` is called with the same. From any thread.
  [[nodiscard]] virtual Result<void> cut(const std::vector<Link>& links) = 0;
  [[nodiscard]] virtual Result<void> heal(const std::vector<Link>& links) = 0;

  /// Makes the sockets of a proxy among the clients, which may listen on the nodes' addresses. It
  /// must not outlive this object. Errors: the machine cannot have such a proxy.
  [[nodiscard]] virtual Result<TcpProxy::MakeSocket> sockets_of_proxy() = 0;
  /// Delivers the clients' connections to `ports` to that proxy.
  [[nodiscard]] virtual Result<void> divert(const std::vector<Endpoint>& ports) = 0;
};

}  // namespace causalcheck
