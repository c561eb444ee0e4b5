#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/support/servers/loop_disk.h"
#include "adapters/support/servers/server.h"
#include "adapters/support/servers/server_folder.h"
#include "harness/faults/fails_over.h"
#include "harness/faults/laggable.h"
#include "harness/faults/proxy/node_links.h"
#include "harness/store/backend_powers.h"
#include "harness/store/reports_crashes.h"

namespace causalcheck {

/// The servers that were started for one backend, with their ports, disks and links, all by the
/// index of the node. Roles and failover are left to each store.
struct ServerNodes {
  ServerFolder folder;
  std::vector<Port> ports{};
  std::vector<std::unique_ptr<LoopDisk>> disks{};  // empty without disk=loop
  std::vector<std::unique_ptr<Server>> servers{};  // they end before all of the above
  std::unique_ptr<NodeLinks> links{};              // or null

  /// Makes room for `count` servers, each with a port, and with a disk if `loop_disks`.
  [[nodiscard]] static Result<ServerNodes> make(std::string_view purpose, std::size_t count,
                                                bool loop_disks);
  /// Puts links between the ports, if there are several: see NodeLinks::make.
  [[nodiscard]] Result<void> link(Time low, Time high);
  /// SIGKILL. What the node has sent and nobody has received yet is lost.
  void kill(std::size_t node);
  /// The same for a long fault: `died` passes over the node until it is started again.
  void take_down(std::size_t node);
  /// What is on the disks now survives a loss of power.
  [[nodiscard]] Result<void> sync_disks();
  /// The first server but `retired` that has ended, with the end of its log.
  [[nodiscard]] std::optional<std::string> died(std::optional<std::size_t> retired = {}) const;
  [[nodiscard]] std::vector<ServerLog> logs() const;
};

enum class NodeFault : std::uint8_t {
  kCrash,
  kPowerLoss,
  kPause,
  kResume,
  kCut,
  kHeal,
  kSlow,
  // The two halves of a crash or a power loss that lasts.
  kKill,
  kPowerOff,
  kStart
};

/// The capabilities of a backend on ServerNodes. Every one can crash and pause its nodes.
class NodeFaults : public Crashable,
                   public PowerLosable,
                   public Pausable,
                   public Partitionable,
                   public Laggable,
                   public FailsOver,
                   public ReportsCrashes,
                   public OwnsServers,
                   public LendsFaultPowers {
 public:
  [[nodiscard]] Result<void> crash_and_restart(std::string_view node, Runtime&) override {
    return inject(NodeFault::kCrash, node, {});
  }
  [[nodiscard]] Result<void> pause(std::string_view node) override {
    return inject(NodeFault::kPause, node, {});
  }
  [[nodiscard]] Result<void> resume(std::string_view node) override {
    return inject(NodeFault::kResume, node, {});
  }
  [[nodiscard]] Result<void> lose_power(std::string_view node, Runtime&) override {
    return inject_if(offers_.power, NodeFault::kPowerLoss, node);
  }
  [[nodiscard]] Result<void> cut(std::string_view node) override {
    return inject_if(offers_.partition, NodeFault::kCut, node);
  }
  [[nodiscard]] Result<void> heal(std::string_view node) override {
    return inject_if(offers_.partition, NodeFault::kHeal, node);
  }
  [[nodiscard]] Result<void> slow(std::string_view node, Time delay) override {
    return inject_if(offers_.lag, NodeFault::kSlow, node, delay);
  }
  [[nodiscard]] Result<void> catch_up(std::string_view node) override {
    return slow(node, Time::zero());
  }
  [[nodiscard]] FaultPowers fault_powers(FaultPowers own) override;
  [[nodiscard]] FailoverTraits failover_traits() const override;
  [[nodiscard]] Result<void> begin_outage(const Outage& outage) override;
  [[nodiscard]] Result<void> end_outage(const Outage& outage) override;

 protected:
  struct Offers {
    bool power = false;
    bool partition = false;
    bool lag = false;
    /// The default suits a store whose replica is promoted by the harness, at once.
    Time failover = std::chrono::milliseconds(250);
  };
  explicit NodeFaults(Offers offers) : offers_(offers) {}
  /// `fault` is one that is offered. `delay` goes with kSlow.
  [[nodiscard]] virtual Result<void> inject(NodeFault fault, std::string_view node, Time delay) = 0;

 private:
  [[nodiscard]] Result<void> inject_if(bool offered, NodeFault fault, std::string_view node,
                                       Time delay = {});

  const Offers offers_;
};

}  // namespace causalcheck
