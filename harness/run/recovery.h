#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history.h"
#include "harness/backend.h"
#include "harness/store/reports_crashes.h"

namespace causalcheck {

class OwnsCluster;

/// A run for `probe_service`. `offer` is that of a table, or null.
[[nodiscard]] RunInfo probe_run(std::uint64_t number, Time call_timeout, const Datum& offer);

/// The value that `probe_service` writes. No history records it.
inline constexpr std::string_view kProbePayload = "probe";

/// Writes to each topic of `run` in a new session, and reads them from each of `nodes`. The writes
/// replace any value that the adapter cannot read.
/// Errors: the first call that failed, and why.
[[nodiscard]] Result<void> probe_service(Backend& backend, const RunInfo& run,
                                         const std::vector<std::string>& nodes);

/// A run in which nodes had faults, all of which have healed. No session of it is left.
struct HealedRun {
  const RunInfo& info;
  const History& history;
  bool ended_well = false;               // it came to its final read, and that succeeded
  Time limit{};                          // how long the store may need to recover
  Time elapsed{};                        // since the last fault healed
  std::vector<Position> not_injected{};  // the starts of faults that found the adapter gone
};

/// Why a store does not serve after its faults. Both members are empty if it does, or if nobody
/// can be blamed.
struct Recovery {
  std::optional<StoreFailure> failure{};
  std::string adapter_problem{};  // the servers are back, but the adapter does not reach them
};

/// Probes `backend` until it serves or the limit is reached, unless the run shows that it served.
///
/// A cluster has to take a write and to be readable at every node, as it was before the run. It is
/// blamed only if a new adapter process fares no better. Any other store is blamed only for writes,
/// and only if it had acknowledged one: reads of single nodes may never have worked. A store
/// in a folder has a rule of its own. A built-in backend is never blamed, since its settings may
/// keep clients away from the leader.
[[nodiscard]] Recovery await_recovery(Backend& backend, const HealedRun& run);

/// If `history` ends with nodes that did not recover, the next run gets new ones. Returns why they
/// are not to blame, if they were starved.
[[nodiscard]] std::optional<std::string> give_up_failed_cluster(OwnsCluster& cluster,
                                                                const History& history);

}  // namespace causalcheck
