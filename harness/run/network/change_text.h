#pragma once

#include <cstdint>
#include <string>

#include "harness/workload/plan/call_script.h"

namespace causalcheck {

/// "n0", "n1, n2" or "all"
[[nodiscard]] std::string nodes_text(NodeMask mask, std::uint32_t nodes);

/// "the next message from n0 to n2 is lost". The network has so many `nodes`, and a partition
/// `holds` their messages or loses them.
[[nodiscard]] std::string change_text(const NetworkChange& change, std::uint32_t nodes, bool holds);

}  // namespace causalcheck
