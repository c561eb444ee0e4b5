#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>

#include "adapters/hosts/maelstrom/node_programs.h"
#include "harness/api_store.h"

namespace causalcheck {

/// In the order of the setting `workload`.
enum class MaelstromWorkload : std::uint8_t { kLinKv, kGSet, kBroadcast };

/// The verbs of one node, which make the requests of `workload`. They own `program`. The table's
/// contract is that of the workload, added to `contract`.
[[nodiscard]] ApiTable maelstrom_table(MaelstromWorkload workload, const Datum& contract,
                                       const std::shared_ptr<NodeProgram>& program);

/// Suggests neighbours in a square grid, or else all other nodes.
[[nodiscard]] nlohmann::json topology_request(int nodes, bool is_grid);

}  // namespace causalcheck
