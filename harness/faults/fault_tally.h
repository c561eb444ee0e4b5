#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "checker/history.h"
#include "harness/store/runtime.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {

/// What one kind of fault did in a run.
struct FaultCount {
  bool armed = false;
  std::uint32_t fired = 0;  // windows in the history
  std::uint32_t hit = 0;    // of them, those that overlapped an operation of their target
  std::uint32_t decided =
      0;  // results that a checker could have rejected, from the first window on
};
using FaultCounts = std::array<FaultCount, kFaultKindCount>;

/// Counts what took effect in a run that armed `armed`: by the history, as the checker sees it.
[[nodiscard]] FaultCounts count_faults(const History& history, FaultSet armed);

/// How one kind of fault fared over the runs of a campaign.
struct FaultTally {
  bool asked = false;
  std::uint64_t runs_armed = 0;
  std::uint64_t runs_hit = 0;  // in which it overlapped an operation
  std::uint64_t fired = 0;
  std::uint64_t hit = 0;
  std::uint64_t images = 0;  // folders that it could have left, which were opened and read
  std::uint64_t decided = 0;
  void add(const FaultCount& run);
  void merge(const FaultTally& other);
  bool operator==(const FaultTally&) const = default;
};
using FaultTallies = std::array<FaultTally, kFaultKindCount>;

struct SiteCount {
  std::uint64_t calls = 0;  // the most that one node has made there in one stretch of the phase
  std::uint64_t hits = 0;   // of aimed faults
};
/// What a run has seen of the file calls of a cluster's nodes, by fault and then by site.
using SitesOfNodes = std::map<std::string, std::map<std::string, SiteCount>>;

/// The long faults of a run or a campaign.
struct LongFaultTally {
  std::uint64_t faults = 0;
  std::uint64_t at_leader = 0;       // of them, those that hit the node known to lead
  std::uint64_t leader_known = 0;    // those before and after which a leader was known
  std::uint64_t leader_changes = 0;  // those after which it was another node
  Time longest{};
  std::uint64_t overlapping = 0;  // those that began during another one
  /// How often each kind met each target that it can have: "crash of leader".
  std::map<std::string, std::uint64_t> targets{};
  void merge(const LongFaultTally& other);
  bool operator==(const LongFaultTally&) const = default;
};

}  // namespace causalcheck
