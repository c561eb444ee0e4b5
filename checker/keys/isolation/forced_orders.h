#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "checker/keys/isolation/dependency_graph.h"
#include "checker/keys/isolation/version_chains.h"

namespace causalcheck::keys {

/// One chain is before another, which is no fact of the history. Edge::choice is an index in a list
/// of these.
struct AssumedOrder {
  std::uint32_t earlier = 0;
  std::uint32_t later = 0;
  std::size_t edges_before = 0;  // how many edges the graph had without it
};

/// Where one order of two chains would close a cycle, adds the other one to `graph`, until nothing
/// changes, there is a cycle, or the steps run out. Quadratic: it leaves a large graph as it is.
[[nodiscard]] std::vector<AssumedOrder> add_forced_orders(const Sources& sources,
                                                          const VersionChains& chains,
                                                          DependencyGraph& graph,
                                                          std::size_t& steps_left);

}  // namespace causalcheck::keys
