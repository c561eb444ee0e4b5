#pragma once

#include <cstddef>
#include <vector>

#include "checker/keys/isolation/dependency_graph.h"
#include "checker/keys/isolation/version_chains.h"

namespace causalcheck::keys {

/// How the search for an order of begins and commits ended.
struct SearchedOrder {
  Answer answer = Answer::kUnknown;
  /// For kHolds: the witness, in which every read with one source sees the latest commit.
  std::vector<DependencyGraph::Node> order{};
  /// For kBreaks: the last cycle, and the one that the opposite of its last assumption closes, if
  /// it does so without further assumptions.
  std::vector<Step> cycle{};
  std::vector<Step> otherwise{};
};

/// Looks for an order of the chains of each key with which `graph` has no cycle.
///
/// It schedules the transactions in the order of `likely`, each after its dependencies, and lets a
/// chain hold its key like a lock until its last version has been read. A deadlock names pairs of
/// chains of which one must be swapped. The search swaps one, undoes the schedule only back to
/// there, and backjumps when the swaps close a cycle. Linear when the likely order is about right.
/// If that takes more than `quick_passes` over the graph, it adds the forced orders and starts
/// again. The answer is unknown when `steps_left` reaches 0.
[[nodiscard]] SearchedOrder search_order(const Sources& sources, const VersionChains& chains,
                                         DependencyGraph& graph,
                                         const std::vector<TransactionIndex>& likely,
                                         std::size_t& steps_left, std::size_t quick_passes = 16);

}  // namespace causalcheck::keys
