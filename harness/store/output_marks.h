#pragma once

#include <atomic>
#include <span>
#include <string>
#include <string_view>

#include "checker/invocation.h"

// To show a store's output between its calls, a failure is run once more with marks in that output.
// Each mark is a line that says whose the following lines are (docs/spec/table-protocol.md).
namespace causalcheck {

/// Set during that run. No other run is under way then.
inline std::atomic<bool> output_is_marked{false};

inline constexpr std::string_view kMarkStart = "\036causalcheck ";
inline constexpr std::string_view kMarkOfOpen = "open";
inline constexpr std::string_view kMarkOfNode = "node";    // with the tick, the clock and the node
inline constexpr std::string_view kMarkOfOther = "other";  // probes, cleanup and the test runner

/// Equal for the equal calls of one client.
[[nodiscard]] std::string mark_of_call(const ApiCall& call);

/// The first of `calls`, and those that overlap it. They share one mark.
[[nodiscard]] std::span<ApiCall> calls_of_one_mark(std::span<ApiCall> calls);

/// Writes a mark to the descriptor `file`, after all that this process has printed.
void write_mark(std::string_view mark, int file = 2);

}  // namespace causalcheck
