#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/faults/fault_tally.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

struct FileAim;

/// What long faults need to know about a replicated store.
struct FailoverTraits {
  /// From the loss of the leader until another node takes writes.
  Time failover = std::chrono::seconds(2);
  /// How long a node may need, after a long fault, to serve reads and to have all writes.
  Time catch_up = std::chrono::seconds(10);
  FaultSet kinds{};           // that its nodes can undergo
  bool cuts_links = false;    // a partition can cut single links, in one direction
  bool stops_all = false;     // all nodes can be down at once
  bool names_leader = false;  // FailsOver::leader works
  bool in_every_run = false;  // by default; else in one run of eight
};

/// One long fault. Nodes have the names of Backend::nodes.
struct Outage {
  FaultKind kind = FaultKind::kPause;
  /// The nodes that are paused, killed or cut off.
  std::vector<std::string> nodes{};
  /// Of a partition, where `cuts_links`: the senders and receivers between which packets are lost.
  std::vector<std::pair<std::string, std::string>> links{};
  Runtime* runtime = nullptr;    // chooses what survives a power loss, and which file calls fail
  bool is_graceful = false;      // as in LongFault
  const FileAim* aim = nullptr;  // only one that names a site
  bool is_first_try = false;     // at that site
};

/// Optional power: a backend with nodes that can be kept under a fault for longer than an
/// election takes. No call may wait for open operations to end.
class FailsOver {
 public:
  virtual ~FailsOver() = default;
  [[nodiscard]] virtual FailoverTraits failover_traits() const = 0;
  /// The node that takes writes now. Errors: there is none, or it is not known.
  [[nodiscard]] virtual Result<std::string> leader() = 0;
  [[nodiscard]] virtual Result<void> begin_outage(const Outage& outage) = 0;
  /// Also called after `begin_outage` has failed.
  [[nodiscard]] virtual Result<void> end_outage(const Outage& outage) = 0;
  /// What the last fault of a disk, a link or a clock, or the last shutdown did, in words, where
  /// that is known.
  [[nodiscard]] virtual std::string last_losses() const { return {}; }
  /// As `leader`, during an outage. Errors: also kDeadline, if asking takes longer than `wait`.
  [[nodiscard]] virtual Result<std::string> leader_within(Time /*wait*/) { return leader(); }
  /// False if the last I/O error is known to have failed no file call.
  [[nodiscard]] virtual bool has_failed_file_calls() const { return true; }
  /// Makes each node of `outage` stand still at the file call of its aim. `begin_outage` follows,
  /// and `last_losses` then says where they stood.
  virtual void aim_outage(const Outage& /*outage*/, const FileAim& /*aim*/) {}
  /// Whether one of them does so now, or has had its I/O error.
  [[nodiscard]] virtual bool has_reached_aim() const { return false; }
  /// The later file calls of the nodes belong to `phase`. Until the run's first call of this, they
  /// have no sites.
  virtual void enter_phase(std::string_view /*phase*/) {}
  /// Of this run.
  [[nodiscard]] virtual SitesOfNodes sites() const { return {}; }
};

/// Calls `action` for each node of `outage`, and returns the first error.
template <class Action>
[[nodiscard]] Result<void> for_each_node(const Outage& outage, Action action) {
  Result<void> first{};
  for (const std::string& node : outage.nodes) {
    Result<void> done = action(node);
    if (done.has_error() && first.has_value()) first = std::move(done);
  }
  return first;
}

}  // namespace causalcheck
