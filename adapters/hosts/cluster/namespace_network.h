#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/hosts/cluster/cluster_network.h"
#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/server.h"

namespace causalcheck {

/// The network of a cluster in real time.
///
/// Each node has a network namespace, joined by a veth pair to one more namespace, which routes
/// between them and in which the clients run. None has a route out. An ordinary user gets the right
/// to all this from a user namespace. A namespace lasts as long as a sleeping process in it, which
/// a supervisor ends.
///
/// Where namespaces cannot be made, the nodes get loopback addresses and no link can be cut.
class NamespaceNetwork final : public ClusterNetwork {
 public:
  /// `folder` is for logs, and outlives this object. Errors: not even loopback addresses are free.
  [[nodiscard]] static Result<std::unique_ptr<ClusterNetwork>> make(std::size_t nodes,
                                                                    std::string folder);

  [[nodiscard]] std::string why_no_cuts() const override { return why_no_cuts_; }
  [[nodiscard]] std::string ip(std::size_t node) const override;
  [[nodiscard]] std::vector<std::string> shell(std::optional<std::size_t> node,
                                               const std::string& line) const override;
  [[nodiscard]] Listening listening(std::size_t node, std::uint16_t port) const override;
  [[nodiscard]] Result<void> cut(const std::vector<Link>& links) override {
    return rules("add", links);
  }
  [[nodiscard]] Result<void> heal(const std::vector<Link>& links) override {
    return rules("del", links);
  }
  [[nodiscard]] Result<TcpProxy::MakeSocket> sockets_of_proxy() override;
  [[nodiscard]] Result<void> divert(const std::vector<Endpoint>& ports) override;

 private:
  struct Namespace {
    std::unique_ptr<Server> holder{};
    std::string pid{};
  };

  explicit NamespaceNetwork(std::string folder) : folder_(std::move(folder)) {}

  [[nodiscard]] Result<void> build(std::size_t nodes, bool with_user_namespace);
  [[nodiscard]] Result<void> add_namespace(std::vector<std::string> words);
  [[nodiscard]] std::vector<std::string> enter(const Namespace& space) const;
  /// Runs `line` with all rights in `space`.
  [[nodiscard]] Result<void> configure(const Namespace& space, const std::string& line);
  [[nodiscard]] std::string ip_batch(const std::string& commands) const;
  [[nodiscard]] Result<void> rules(const char* verb, const std::vector<Link>& links);

  const std::string folder_;
  std::string ip_program_{};
  bool in_user_namespace_ = false;
  std::vector<Namespace> spaces_{};  // that of the clients, then those of the nodes; or none
  std::optional<Port> claim_{};      // without namespaces: makes the addresses unique
  std::string why_no_cuts_{};
  std::unique_ptr<Supervisor> inside_{};  // among the clients, where our threads cannot go
  std::mutex mutex_{};
};

}  // namespace causalcheck
