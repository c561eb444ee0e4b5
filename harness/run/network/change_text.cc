#include "harness/run/network/change_text.h"

#include <fmt/format.h>

#include <bit>
#include <cstdlib>

#include "harness/store/network_steps.h"

namespace causalcheck {
namespace {

std::string links_text(const NetworkChange& change, std::uint32_t nodes) {
  return (change.both_ways ? "between " : "from ") + nodes_text(change.from, nodes) +
         (change.both_ways ? " and " : " to ") + nodes_text(change.to, nodes);
}

/// "the next 2 messages from n0 to n1 are "
std::string messages_text(const NetworkChange& change, std::uint32_t nodes) {
  if (change.count == 1) return "the next message " + links_text(change, nodes) + " is ";
  return (change.count == 0 ? "" : fmt::format("the next {} ", change.count)) + "messages " +
         links_text(change, nodes) + " are ";
}

}  // namespace

std::string nodes_text(NodeMask mask, std::uint32_t nodes) {
  std::string text;
  for (std::uint32_t node = 0; node < nodes; ++node) {
    if ((mask >> node & 1U) != 0) text += (text.empty() ? "" : ", ") + node_name(node);
  }
  return std::cmp_greater_equal(std::countr_one(mask), nodes) ? "all" : text;
}

std::string change_text(const NetworkChange& change, std::uint32_t nodes, bool holds) {
  const std::string victims = nodes_text(change.to, nodes);
  if (change.target == NetworkChange::Target::kDisks)
    return fmt::format("a sync of {} takes {} ms", victims, change.ms);
  if (!change.fault) {
    const bool is_whole = victims == "all" && nodes_text(change.from, nodes) == "all";
    return is_whole ? "all faults end" : "faults " + links_text(change, nodes) + " end";
  }
  const bool is_one = std::popcount(change.to) == 1;
  const bool is_held = change.ms >= kUntilHealedMs;
  const std::string late =
      is_held ? "held" : fmt::format("{}{} ms late", change.varies ? "0 to " : "", change.ms);
  switch (*change.fault) {
    case FaultKind::kCrash:
      return victims + (is_one ? " crashes" : " crash") +
             (change.stays_down ? ""
              : is_one          ? " and restarts"
                                : " and restart") +
             (change.keeps_unsynced ? "; unsynced writes survive" : "");
    case FaultKind::kPause:
      return victims + (is_one ? " pauses" : " pause");
    case FaultKind::kSkew:
      return fmt::format("the clock of {} is {} ms {}", victims, std::abs(change.ms),
                         change.ms < 0 ? "behind" : "ahead");
    case FaultKind::kReset:
      return "the connection between " + nodes_text(change.from, nodes) + " and " + victims +
             " is reset";
    case FaultKind::kDelay:
      return messages_text(change, nodes) + late;
    case FaultKind::kReorder:
      return messages_text(change, nodes) + late + ", and later ones pass";
    case FaultKind::kDuplicate:
      return messages_text(change, nodes) + "duplicated, and the copy is " + late;
    default:
      return messages_text(change, nodes) +
             (holds && change.fault == FaultKind::kPartition ? "held" : "lost");
  }
}

}  // namespace causalcheck
