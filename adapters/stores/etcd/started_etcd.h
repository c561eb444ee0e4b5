#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/stores/etcd/etcd_backend.h"
#include "adapters/stores/etcd/loopback_cuts.h"
#include "adapters/support/servers/server_nodes.h"
#include "harness/backend.h"
#include "harness/faults/proxy/tcp_proxy.h"
#include "harness/store/backend_url.h"

namespace causalcheck {

/// The processes of an etcd cluster on free ports of 127.0.0.1, in a temporary folder. They go with
/// it. As root each node has a user of its own, so that it can be told from the others.
struct EtcdProcesses : ServerNodes {
  std::string url{};                 // "etcd://127.0.0.1:2379,..."
  std::vector<std::string> names{};  // "n1", "n2", ...
  std::vector<Port> client_ports{};
  std::vector<Port> peer_ports{};
  std::unique_ptr<TcpProxy> proxy{};
  std::vector<ProxyLink*> peer_links{};  // by which the others reach each peer port
  /// Why they cannot be cut off from each other; empty when they can, or one is alone.
  std::string no_cuts{};
  std::unique_ptr<LoopbackCuts> cuts{};  // or null
};

/// A log in an etcd cluster that was started for it: EtcdBackend with power over the nodes. It is
/// Laggable as well where there are several nodes, and Partitionable where besides this process is
/// root and nft is there.
class StartedEtcd : public EtcdBackend, public NodeFaults {
 public:
  /// Starts `settings.nodes` nodes and waits until they take writes. Errors: kUnavailable when
  /// there is no etcd, with the package that brings it, or a node does not start, with its last
  /// words.
  /// `url` is where the settings come from.
  [[nodiscard]] static Result<std::unique_ptr<StartedEtcd>> start(const EtcdSettings& settings,
                                                                  BackendUrl url);
  ~StartedEtcd() override;

  [[nodiscard]] BackendDeclaration declare() const override;
  [[nodiscard]] Result<void> reset(const RunInfo& run) override;
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override {
    own.api = watch_api();
    return NodeFaults::fault_powers(std::move(own));
  }
  [[nodiscard]] Result<std::string> leader() override;
  [[nodiscard]] std::vector<ServerLog> server_logs() const override { return processes_.logs(); }
  [[nodiscard]] std::string url() const override { return processes_.url; }
  [[nodiscard]] std::optional<std::string> went_down() const override { return processes_.died(); }

 protected:
  StartedEtcd(const EtcdSettings& settings, EtcdNodes nodes, EtcdProcesses processes);
  [[nodiscard]] const EtcdProcesses& processes() const { return processes_; }

 private:
  [[nodiscard]] Result<void> inject(NodeFault fault, std::string_view node, Time delay) override;
  [[nodiscard]] Result<void> start_again(std::size_t index);
  void let_the_first_lead();

  EtcdProcesses processes_;
};

}  // namespace causalcheck
