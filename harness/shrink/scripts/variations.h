#pragma once

#include <cstdint>

#include "harness/workload/plan/plan.h"

// A script places its faults by position: among the file calls of a store, or in the time of a
// network. A change of the store, or of the calls before a fault, moves those positions. A
// variation keeps the calls and the kinds of fault, and draws the positions again. It depends only
// on its arguments, and the first rounds stay closest to the original.
namespace causalcheck {

/// For a store in a folder: other file calls for its faults, and other losses.
[[nodiscard]] CallScript varied_in_folder(CallScript script, std::uint32_t round);

/// For a set of nodes: other waits and counts of messages. Later rounds also change which links a
/// fault takes, and the random numbers of the nodes.
[[nodiscard]] Plan varied_on_network(Plan plan, std::uint32_t nodes, std::uint32_t round);

}  // namespace causalcheck
