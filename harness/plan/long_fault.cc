#include "harness/plan/long_fault.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "harness/plan/fault_kind.h"
#include "harness/plan/split_mix.h"

namespace causalcheck {
namespace {

using LongTarget = LongFault::Target;

// Half of the faults or more take the leader away.
std::vector<LongTarget> targets_for(FaultKind kind, const LongFaultOptions& options) {
  using enum LongFault::Target;
  if (kind == FaultKind::kPartition && options.cuts_links) {
    return {kLeader, kLeader, kLeader, kLeader, kOneWay, kOneWay, kMinority, kBridge};
  }
  if (kind == FaultKind::kPowerLoss && options.stops_all) return {kLeader, kFollower, kAll, kAll};
  if (kind == FaultKind::kCrash && options.stops_all) return {kLeader, kLeader, kFollower, kAll};
  return {kLeader, kLeader, kLeader, kFollower};
}

}  // namespace

void draw_long_fault(const LongFaultOptions& options, Plan& plan) {
  plan.converges = plan.converges || options.checks_replicas;
  if (options.one_in == 0 || options.kinds.empty()) return;
  // Each block of seeds has one long fault and the kinds take turns, so that a short campaign meets
  // them all. The place in the block varies, so that shards get equal shares.
  const std::uint64_t block = plan.seed / options.one_in;
  if (plan.seed % options.one_in != split_mix(block + 1) % options.one_in) return;
  std::uint64_t state = split_mix(plan.seed ^ 0xFA110FE2ULL);
  const auto below = [&state](std::size_t n) {
    return static_cast<std::uint32_t>((split_mix(state += kSplitMixGamma) >> 32U) % n);
  };
  LongFault& fault = plan.long_fault.emplace();
  fault.kind = options.kinds[block % options.kinds.size()];
  const std::vector<LongTarget> targets =
      targets_for(parse_fault_kind(fault.kind).value_or(FaultKind::kPause), options);
  fault.target = targets[below(targets.size())];
  fault.pick = below(kLongFaultPicks);
  fault.after_events = plan.events / 16 + below(plan.events / 8 + 1);
  fault.length_ms = options.failover_ms * (6 + below(3)) / 4;
  fault.recovery_ms = options.failover_ms;
  if (!has_long_fault(plan)) plan.faults.push_back(fault.kind);
}

bool has_long_fault(const Plan& plan) {
  return plan.long_fault && std::ranges::count(plan.faults, plan.long_fault->kind) > 0;
}

Attempt<void> validate(const LongFault& fault) {
  constexpr FaultSet kOfNodes{FaultKind::kPartition, FaultKind::kPause, FaultKind::kCrash,
                              FaultKind::kPowerLoss};
  const auto kind = parse_fault_kind(fault.kind);
  if (!kind || !kOfNodes.contains(*kind)) {
    return Refusal::because("long_fault.kind must be one of " + to_string(kOfNodes));
  }
  const bool is_of_links =
      fault.target == LongTarget::kOneWay || fault.target == LongTarget::kBridge;
  if (*kind == FaultKind::kPartition ? fault.target == LongTarget::kAll : is_of_links) {
    return Refusal::because(fmt::format("long_fault.target cannot be {} for a {}",
                                        kLongFaultTargets[static_cast<std::size_t>(fault.target)],
                                        fault.kind));
  }
  if (std::max(fault.length_ms, fault.recovery_ms) > kLongFaultMaxMs) {
    return Refusal::because(
        fmt::format("the times of long_fault must be {} ms at most", kLongFaultMaxMs));
  }
  return {};
}

}  // namespace causalcheck
