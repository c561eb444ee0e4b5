#pragma once

#include <string>

#include "harness/faults/fault_timeline.h"

namespace causalcheck {

/// In the folder of a run with long faults.
inline constexpr const char* kTimelineFile = "/timeline.svg";

/// An SVG file with the faults as bands over two plots: calls a second, and the latency of each.
[[nodiscard]] std::string timeline_svg(const FaultTimeline& timeline);

}  // namespace causalcheck
