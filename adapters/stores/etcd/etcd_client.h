#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapters/stores/etcd/etcd_node.h"
#include "adapters/stores/etcd/etcd_settings.h"
#include "checker/history.h"
#include "harness/store/runtime.h"

namespace causalcheck {

using EtcdNodes = std::vector<std::unique_ptr<EtcdNode>>;

/// Which node a client asks. Connections belong to the nodes.
class EtcdClient {
 public:
  /// All but `client` and `routed` outlive this object. `routed` is the nodes as the client reaches
  /// them, when it has a way of its own to them, and else empty. `leader` is the index of the one
  /// that leads.
  EtcdClient(const EtcdSettings& settings, EtcdNodes& nodes, EtcdNodes routed,
             const std::atomic<std::uint32_t>& leader, ClientId client, Runtime& runtime)
      : settings_(settings),
        nodes_(nodes),
        routed_(std::move(routed)),
        leader_(leader),
        client_(client),
        runtime_(runtime) {}

  /// Lets the history say which node each call went to. `names` outlives this object.
  void name_nodes(const std::vector<std::string>& names) { names_ = &names; }

  /// Whom it asks to write, and to read.
  [[nodiscard]] EtcdNode& writer();
  [[nodiscard]] EtcdNode& reader();
  /// Whether a read is content with what one node has.
  [[nodiscard]] bool is_serializable() const { return settings_.read == EtcdRead::kSerializable; }
  /// Whether the harness started the cluster. Compaction drops the history of all its keys.
  [[nodiscard]] bool owns_cluster() const { return settings_.authorities.empty(); }

 private:
  [[nodiscard]] EtcdNodes& nodes() { return routed_.empty() ? nodes_ : routed_; }
  [[nodiscard]] EtcdNode& asked(std::uint32_t index);

  const EtcdSettings& settings_;
  EtcdNodes& nodes_;
  EtcdNodes routed_;
  const std::atomic<std::uint32_t>& leader_;
  const ClientId client_;
  Runtime& runtime_;
  const std::vector<std::string>* names_ = nullptr;
};

}  // namespace causalcheck
