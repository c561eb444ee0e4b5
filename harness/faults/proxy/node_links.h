#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "harness/faults/proxy/endpoint.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The network between the servers of a store, for backends that start them: each reaches each of
/// the others by a link of its own, which can lag and be cut. Clients do not use it. One call at a
/// time.
class NodeLinks {
 public:
  /// Among servers that listen at `servers`. What a server sends to one that connects to it, as one
  /// that follows it does, takes `low` to `high` longer. Errors: kUnavailable, no place to listen.
  [[nodiscard]] static Result<std::unique_ptr<NodeLinks>> make(const std::vector<Endpoint>& servers,
                                                               Time low, Time high);

  /// Where `from` has to connect to reach `to`.
  [[nodiscard]] const Endpoint& between(std::size_t from, std::size_t to) const;
  /// Nothing passes to or from `node` any more; what is on its way waits.
  [[nodiscard]] Result<void> cut(std::size_t node);
  [[nodiscard]] Result<void> heal(std::size_t node);
  [[nodiscard]] bool is_cut(std::size_t node) const { return cut_[node]; }
  /// What goes between `node` and the others takes `more` longer, either way; zero: as at first.
  void slow(std::size_t node, Time more);
  /// `node` is gone, and what it had sent and nobody had received yet.
  void lose(std::size_t node);

 private:
  NodeLinks(std::size_t servers, Time low, Time high)
      : low_(low), high_(high), cut_(servers), slower_(servers), links_(servers) {}
  [[nodiscard]] Result<void> turn();
  void treat();

  TcpProxy proxy_{};
  const Time low_;
  const Time high_;
  std::vector<bool> cut_;
  std::vector<Time> slower_;                    // by so much, each node's links
  std::vector<std::vector<ProxyLink*>> links_;  // from, to; null to oneself
};

}  // namespace causalcheck
