// The faults of a ClusterBackend that only virtual time has.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <chrono>

#include "adapters/hosts/cluster/cluster_backend.h"
#include "adapters/hosts/cluster/virtual_network.h"

namespace causalcheck {
namespace {

using virtual_time::Request;

template <class Value, std::size_t kCount>
Value one_among(const std::array<Value, kCount>& values, Runtime& runtime) {
  return values.at(runtime.choose(kCount));
}

double seconds_in(Time time) { return std::chrono::duration<double>(time).count(); }

/// Returns what it did, in words.
std::string spoil_links(const std::vector<ClusterNetwork::Link>& links, Time failover,
                        Runtime& runtime) {
  const Request how =
      one_among(std::array{Request::kSlowLink, Request::kHoldLink, Request::kResetLink}, runtime);
  // From a delay that only widens races to one that costs an election.
  const Time delay = failover / one_among(std::array{64, 8, 2}, runtime);
  VirtualNetwork::ask_for(links, how, delay.count());
  if (how == Request::kSlowLink) return fmt::format("its links took {:.3g} s", seconds_in(delay));
  return how == Request::kHoldLink ? "some of its connections stood still"
                                   : "its connections were reset again and again";
}

std::string spoil_clock(int host, Time failover, Runtime& runtime) {
  if (runtime.choose(3) == 0) {
    const int thousandths = one_among(std::array{500, 900, 1100, 2000}, runtime);
    ask(Request::kDriftClock, host, thousandths);
    return fmt::format("its clocks ran at {} % of the true speed", thousandths / 10);
  }
  const Time by =
      one_among(std::array<Time, 3>{failover / 4, 4 * failover, std::chrono::hours(1)}, runtime);
  const bool is_back = runtime.choose(2) == 0;
  ask(Request::kJumpClock, host, (is_back ? -by : by).count());
  return fmt::format("its wall clock was {:g} s {}", seconds_in(by), is_back ? "behind" : "ahead");
}

}  // namespace

void ClusterBackend::note_in_log(const Outage& outage, bool begins) const {
  if (!file_.simulate) return;
  virtual_time::note_in_log(fmt::format("{} of {} {}", to_string(outage.kind),
                                        fmt::join(outage.nodes, ","), begins ? "begins" : "ends"));
}

void ClusterBackend::switch_virtual_power(const Outage& outage, bool is_on) const {
  if (!file_.simulate || outage.kind != FaultKind::kPowerLoss) return;
  for (const std::string& node : outage.nodes)
    ask(is_on ? Request::kPowerOn : Request::kPowerOff, VirtualNetwork::host_of(index_of(node)));
}

Result<void> ClusterBackend::spoil_links_or_clocks(const Outage& outage) {
  const Time failover = facts_.traits.failover;
  std::vector<std::string> done;
  for (const std::string& node : outage.nodes) {
    done.push_back(
        node + ": " +
        (outage.kind == FaultKind::kBadLink
             ? spoil_links(links_of(of_one(FaultKind::kPartition, node)), failover, *outage.runtime)
             : spoil_clock(VirtualNetwork::host_of(index_of(node)), failover, *outage.runtime)));
  }
  const std::lock_guard lock(mutex_);
  losses_ = fmt::to_string(fmt::join(done, "; "));
  return {};
}

Result<void> ClusterBackend::mend_links_or_clocks(const Outage& outage) {
  for (const std::string& node : outage.nodes) {
    if (outage.kind == FaultKind::kBadLink) {
      VirtualNetwork::ask_for(links_of(of_one(FaultKind::kPartition, node)), Request::kMendLink);
    } else {
      ask(Request::kMendClock, VirtualNetwork::host_of(index_of(node)));
    }
  }
  return {};
}

}  // namespace causalcheck
