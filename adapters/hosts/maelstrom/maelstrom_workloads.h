#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>

#include "adapters/hosts/maelstrom/node_programs.h"
#include "checker/judge/maelstrom/workload.h"
#include "harness/api_store.h"

namespace causalcheck {

/// The verbs of one node, which make the requests of `workload`. They own `program`. The table's
/// contract is that of the workload, added to `contract`.
[[nodiscard]] ApiTable maelstrom_table(const MaelstromWorkload& workload, const Datum& contract,
                                       const std::shared_ptr<NodeProgram>& program);

/// In the order of the setting `topology`.
enum class MaelstromTopology : std::uint8_t { kGrid, kTotal, kLine, kTree, kTree2, kTree3, kTree4 };

/// Suggests neighbours to each node.
[[nodiscard]] nlohmann::json topology_request(int nodes, MaelstromTopology topology);

}  // namespace causalcheck
