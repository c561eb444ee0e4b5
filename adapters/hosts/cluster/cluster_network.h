#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/support/servers/programs.h"
#include "adapters/support/servers/server.h"
#include "harness/faults/proxy/endpoint.h"
#include "harness/support/result.h"

namespace causalcheck {

/// The addresses of a cluster's nodes, and the links between them.
///
/// Each node has a network namespace, joined by a veth pair to one more namespace, which routes
/// between them and in which the clients run. None has a route out. An ordinary user gets the right
/// to all this from a user namespace. A namespace lasts as long as a sleeping process in it, which
/// a supervisor ends.
///
/// Where namespaces cannot be made, the nodes get loopback addresses and no link can be cut.
class ClusterNetwork {
 public:
  /// From a node to a node, by index.
  using Link = std::pair<std::size_t, std::size_t>;
  enum class Listening : std::uint8_t { kNo, kElsewhere, kYes };

  /// `folder` is for logs, and outlives this object. Errors: not even loopback addresses are free.
  [[nodiscard]] static Result<std::unique_ptr<ClusterNetwork>> make(std::size_t nodes,
                                                                    std::string folder);

  /// Why there are no namespaces, and what to do about it. Empty if there are.
  [[nodiscard]] const std::string& why_no_cuts() const { return why_no_cuts_; }
  [[nodiscard]] std::string ip(std::size_t node) const;
  /// The words that run the shell command `line` on `node`, or without one beside the clients.
  [[nodiscard]] std::vector<std::string> shell(std::optional<std::size_t> node,
                                               const std::string& line) const;
  /// Whether something on `node` accepts TCP connections to its address and `port`.
  [[nodiscard]] Listening listening(std::size_t node, std::uint16_t port) const;

  /// Packets on `links` are dropped silently until `heal` is called with the same. From any thread.
  [[nodiscard]] Result<void> cut(const std::vector<Link>& links) { return rules("add", links); }
  [[nodiscard]] Result<void> heal(const std::vector<Link>& links) { return rules("del", links); }

  /// Sockets with this SO_MARK are not diverted.
  static constexpr int kMarkOfProxy = 1;
  /// The files in /proc by which a process joins the clients, in that order. Needs namespaces.
  [[nodiscard]] std::vector<std::string> namespaces_of_clients() const;
  /// Delivers the clients' connections to `ports` inside their own namespace.
  [[nodiscard]] Result<void> divert(const std::vector<Endpoint>& ports);

 private:
  struct Namespace {
    std::unique_ptr<Server> holder{};
    std::string pid{};
  };

  explicit ClusterNetwork(std::string folder) : folder_(std::move(folder)) {}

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
  std::mutex mutex_{};
};

}  // namespace causalcheck
