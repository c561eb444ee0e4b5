#pragma once

#include "harness/backend.h"
#include "harness/run/run.h"
#include "harness/store/owns_cluster.h"
#include "harness/workload/plan/plan.h"

namespace causalcheck {

// What a Runner derives from its backend and its options. `cluster` is the backend if it has that
// power, and else null.

[[nodiscard]] TestReach reach_of(Backend& backend);
[[nodiscard]] CascadeTimes times_of(const RunnerOptions& options, bool on_threads, bool simulated);
[[nodiscard]] ThreadsLimits limits_of(const RunnerOptions& options, const OwnsCluster* cluster);

/// The id of a run, which is part of every key. Ids have one length in every command and process,
/// so that a failure that depends on the length of a key also shows in a replay.
[[nodiscard]] std::string padded_run_id(const std::string& prefix, std::uint64_t number);

/// Whether the plan arms a fault for which the file calls of a folder have to be watched.
[[nodiscard]] bool meets_disk_faults(const Plan& plan);

/// How long a store may need to serve again after all faults have healed.
[[nodiscard]] Time recovery_limit_of(const RunnerOptions& options, const CascadeTimes& times,
                                     const OwnsCluster* cluster);

/// How much longer than usual the watchdog lets a run of `plan` on threads go without a successful
/// call. It covers waits that have limits of their own: for servers, an outage and a recovery.
[[nodiscard]] Time watchdog_allowance(const Plan& plan, const Backend& backend,
                                      Time recovery_limit);

}  // namespace causalcheck
