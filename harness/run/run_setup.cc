#include "harness/run/run_setup.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "harness/faults/disk_faults.h"
#include "harness/faults/fails_over.h"
#include "harness/faults/fault_powers.h"
#include "harness/store/owns_folder.h"
#include "harness/store/speaks_exec.h"
#include "harness/workload/plan/long_fault.h"

namespace causalcheck {

std::string padded_run_id(const std::string& prefix, std::uint64_t number) {
  constexpr std::size_t kIdBytes = 28;
  return fmt::format("{}-{:0>{}}", prefix, number,
                     kIdBytes - std::min(prefix.size() + 1, kIdBytes - 1));
}

bool meets_disk_faults(const Plan& plan) {
  return !(faults_of(plan.faults) & (kFaultsOfFolder | FaultSet{FaultKind::kSlowDisk})).empty();
}

TestReach reach_of(Backend& backend) {
  const FaultPowers powers = powers_of(backend);
  const FaultSet supported = can_undergo(powers);
  TestReach reach;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    reach.unsupported[i] = !supported.contains(static_cast<FaultKind>(i));
  }
  reach.cuts_clients_only = powers.partition == nullptr && powers.links == nullptr;
  reach.faults_above_adapter = powers.store == nullptr && powers.links == nullptr &&
                               powers.proxied == nullptr && powers.simulation == nullptr;
  reach.has_network = has_nodes(powers);
  if (reach.has_network) reach.cuts_clients_only = reach.faults_above_adapter = false;
  reach.owns_folder = powers.folder != nullptr;
  DiskFaults* const disk = reach.owns_folder ? powers.folder->disk_faults() : nullptr;
  reach.damages_some_files = disk != nullptr && disk->disk_traits().names_checked_files;
  reach.simulated = powers.simulation != nullptr;
  reach.has_seeded_threads = powers.remote != nullptr;
  reach.on_threads = powers.declared.execution == Execution::kThreads;
  reach.fails_over = powers.failover != nullptr &&
                     !powers.failover->failover_traits().kinds.empty() &&
                     backend.nodes().size() > 1;
  return reach;
}

CascadeTimes times_of(const RunnerOptions& options, bool on_threads, bool simulated) {
  if (!on_threads && !simulated) return options.times.value_or(CascadeTimes{});
  CascadeTimes times =
      options.times.value_or(on_threads ? CascadeTimes::for_threads() : CascadeTimes{});
  times.call_deadline = options.asked.call_timeout.value_or(times.call_deadline);
  return times;
}

ThreadsLimits limits_of(const RunnerOptions& options, const OwnsCluster* cluster) {
  ThreadsLimits limits = options.limits;
  limits.run = options.asked.stall().value_or(limits.run);
  if (cluster != nullptr && !options.asked.stall_timeout) {
    limits.run = std::max(limits.run, cluster->recovery_limit());
  }
  // A receive, an open or a close has a short deadline of its own, and may be slow all the same.
  limits.after_deadline =
      std::max(limits.after_deadline, options.asked.call_timeout.value_or(Time::zero()) / 2);
  return limits;
}

Time recovery_limit_of(const RunnerOptions& options, const CascadeTimes& times,
                       const OwnsCluster* cluster) {
  return std::max({cluster == nullptr ? Time::zero() : cluster->recovery_limit(),
                   times.call_deadline, limits_of(options, cluster).run});
}

Time watchdog_allowance(const Plan& plan, const Backend& backend, Time recovery_limit) {
  // For the leader before and after a fault, for its beginning and end, and for a new adapter.
  constexpr Time kOutageWaits = std::chrono::minutes(10);
  const auto* const cluster = dynamic_cast<const OwnsCluster*>(&backend);
  const Time for_reset = cluster == nullptr ? Time::zero() : cluster->reset_limit();
  const bool is_program = dynamic_cast<const SpeaksExec*>(&backend) != nullptr;
  if (plan.faults.empty() || (!is_program && !has_long_fault(plan))) return for_reset;
  Time allowance = for_reset + kOutageWaits + recovery_limit;
  for (const LongFault& fault : long_faults_of(plan)) {
    allowance += std::chrono::milliseconds(fault.length_ms + fault.recovery_ms);
  }
  return allowance;
}

}  // namespace causalcheck
