#include "harness/faults/fault_tally.h"

#include <algorithm>
#include <optional>

#include "checker/judge/fault_overlap.h"

namespace causalcheck {
namespace {

bool hits(const FaultWindow& window, const History& history) {
  if (!window.detail.empty()) return true;  // what it did to the files, later reads meet
  if (!history.api_calls.empty()) return history.api_calls.back().end > window.start;
  const std::optional<ClientId> client = client_concerned(window, history);
  return std::any_of(
      history.operations.begin(), history.operations.end(),
      [&](const Operation& operation) { return overlaps(window, client, operation); });
}

}  // namespace

FaultCounts count_faults(const History& history, FaultSet armed) {
  FaultCounts counts;
  for (std::uint32_t i = 0; i < armed.size(); ++i) {
    counts[static_cast<std::size_t>(armed.nth(i))].armed = true;
  }
  for (const FaultWindow& window : history.faults) {
    const auto kind = parse_fault_kind(window.kind);
    if (!kind) continue;
    FaultCount& count = counts[static_cast<std::size_t>(*kind)];
    ++count.fired;
    if (hits(window, history)) ++count.hit;
  }
  return counts;
}

void LongFaultTally::merge(const LongFaultTally& other) {
  faults += other.faults;
  at_leader += other.at_leader;
  leader_known += other.leader_known;
  leader_changes += other.leader_changes;
  longest = std::max(longest, other.longest);
  overlapping += other.overlapping;
  for (const auto& [target, count] : other.targets) targets[target] += count;
}

void FaultTally::add(const FaultCount& run) {
  if (run.armed) ++runs_armed;
  if (run.hit > 0) ++runs_hit;
  fired += run.fired;
  hit += run.hit;
  decided += run.decided;
}

void FaultTally::merge(const FaultTally& other) {
  asked = asked || other.asked;
  runs_armed += other.runs_armed;
  runs_hit += other.runs_hit;
  fired += other.fired;
  hit += other.hit;
  images += other.images;
  decided += other.decided;
}

}  // namespace causalcheck
