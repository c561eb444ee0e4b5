// The part of a ClusterBackend that aims faults at the file calls of its nodes.

#include <algorithm>
#include <chrono>
#include <utility>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "harness/faults/file_sites.h"
#include "harness/run/interrupted.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/workload/plan/long_fault.h"

namespace causalcheck {

void ClusterBackend::aim_outage(const Outage& outage, const FileAim& aim) {
  const std::string site = aim.phase.empty() ? "" : site_name(aim.phase, aim.call);
  if (outage.kind == FaultKind::kIoError) {
    IoError error = outage.is_first_try ? IoError{.is_disk_full = false, .drops_unsynced = true}
                                        : draw_io_error(choices_of(*outage.runtime), ErrorAim{});
    error.skipped = aim.calls;
    error.site = site;
    for (const std::string& node : outage.nodes) nodes_->data(index_of(node)).fail_calls(error);
    return;
  }
  is_aiming_ = true;
  const KillPoint point{.calls = aim.calls,
                        .from_rename = aim.from == FileAim::From::kRename,
                        .from_creation = aim.from == FileAim::From::kCreation,
                        .site = site};
  for (const std::string& node : outage.nodes) nodes_->data(index_of(node)).aim(point, nullptr);
}

bool ClusterBackend::has_reached_aim() const {
  return std::ranges::any_of(nodes(), [this](const std::string& node) {
    const WatchedFolder& data = nodes_->data(index_of(node));
    return data.is_frozen() || data.has_failed_call();
  });
}

void ClusterBackend::enter_phase(std::string_view phase) {
  has_phases_ = true;
  for (std::size_t node = 0; node < file_.nodes; ++node) nodes_->data(node).enter_phase(phase);
}

SitesOfNodes ClusterBackend::sites() const {
  const std::lock_guard lock(mutex_);
  SitesOfNodes all = hits_at_sites_;
  for (std::size_t node = 0; has_phases_ && node < file_.nodes; ++node) {
    for (const FaultKind kind : {FaultKind::kCrash, FaultKind::kPowerLoss, FaultKind::kIoError}) {
      for (const auto& [site, calls] : nodes_->data(node).sites_of(kind)) {
        std::uint64_t& most = all[std::string(to_string(kind))][site].calls;
        most = std::max(most, calls);
      }
    }
  }
  return all;
}

void ClusterBackend::note_hit_at_site(const Outage& outage) {
  if (outage.aim == nullptr) return;
  const std::lock_guard lock(mutex_);
  ++hits_at_sites_[std::string(to_string(outage.kind))]
                  [site_name(outage.aim->phase, outage.aim->call)]
                      .hits;
}

// Many servers open their port before they have recovered, and go on after a failed call.
void ClusterBackend::await_quiet_disks(const Outage& outage) {
  constexpr std::chrono::milliseconds kQuiet{40};
  constexpr int kWaitsMax = 25;
  const auto calls = [&] {
    std::uint64_t all = 0;
    for (const std::string& node : outage.nodes)
      all += nodes_->data(index_of(node)).calls_at_sites();
    return all;
  };
  for (int i = 0; has_phases_ && i < kWaitsMax && !process_is_interrupted; ++i) {
    const std::uint64_t before = calls();
    SteadyRuntime().sleep_until(kQuiet);
    if (calls() == before) return;
  }
}

// A fault that is aimed at a recovery or a shutdown has to bring that about first.
Result<void> ClusterBackend::reach_phase(const Outage& outage, const FileAim& aim) {
  has_phases_ = true;
  if (aim.phase == kRecoveryPhase) {
    const Outage crash{FaultKind::kCrash, outage.nodes};
    if (Result<void> killed = kill(crash); killed.has_error()) return killed;
    switch_virtual_power(crash, true);
    aim_outage(outage, aim);
    return restart(crash);
  }
  if (aim.phase != kShutdownPhase) {
    if (outage.kind == FaultKind::kIoError) aim_outage(outage, aim);
    return {};
  }
  aim_outage(outage, aim);
  const Time grace = std::chrono::seconds(1) + 2 * facts_.traits.failover;
  for (const std::string& node : outage.nodes) {
    nodes_->data(index_of(node)).enter_phase(kShutdownPhase);
    static_cast<void>(nodes_->shut_down(index_of(node), grace));  // the fault kills it anyway
  }
  return {};
}

}  // namespace causalcheck
