#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/campaign.h"
#include "harness/workload/cascade/latency.h"

namespace causalcheck::cli {

/// Appends a figure with a small SVG plot to `out`: `member` over the time of the campaign, from
/// nothing at its start to `elapsed` at its end. `title` is plain text of ours.
void draw_line_plot(std::string& out, std::string_view title,
                    const std::vector<CampaignProgress>& progress,
                    std::uint64_t CampaignProgress::*member, std::chrono::nanoseconds elapsed);

/// The same with how many calls of kind `call` took how long, p50 and p99 marked. REQUIRES: there
/// are calls.
void draw_latency_plot(std::string& out, std::string_view call, const LatencyHistogram& latency);

}  // namespace causalcheck::cli
