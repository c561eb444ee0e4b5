#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/backend.h"

namespace causalcheck {

class FaultSet;

/// Optional power: a backend whose servers run apart from its adapter program, and have served
/// reads and writes before each run. Called from the thread that makes the runs.
class OwnsCluster {
 public:
  virtual ~OwnsCluster() = default;
  /// The longest that a `reset` can take, since it may have to start new servers.
  [[nodiscard]] virtual Time reset_limit() const = 0;
  /// How long the servers may need to serve again after a fault has healed.
  [[nodiscard]] virtual Time recovery_limit() const = 0;
  /// Starts the adapter program once more, for the same servers. The result must not outlive the
  /// next `reset`. Errors: it does not start.
  [[nodiscard]] virtual Result<std::unique_ptr<Backend>> another_adapter() = 0;
  /// The names by which that program knows the nodes.
  [[nodiscard]] virtual std::vector<std::string> addresses() const = 0;
  /// Whether a node has ended, and no fault has told it to. From any thread.
  [[nodiscard]] virtual bool has_lost_node() const = 0;
  /// The name of a node that is ready to run, and hardly gets a processor. Takes half a second.
  [[nodiscard]] virtual std::optional<std::string> starved_node() const = 0;
  /// Makes the next `reset` start new servers and a new adapter program.
  virtual void replace_at_reset() = 0;
  /// The run of the next `reset` has long faults of these kinds. A replay gets a new cluster if
  /// earlier faults may have damaged the files of this one.
  virtual void expect_faults(FaultSet kinds, bool is_replay) = 0;
  /// Whether several such clusters can run side by side.
  [[nodiscard]] virtual bool allows_copies() const = 0;
  /// From the next `reset` on, the file calls of the nodes are watched.
  virtual void watch_from_reset() {}
  /// Whether that includes their reads. A change needs new servers.
  virtual void watch_reads(bool /*watches*/) {}
};

}  // namespace causalcheck
