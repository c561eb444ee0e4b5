#pragma once

#include <string>

namespace causalcheck {

/// Replaces the address in each frame of this program (harness/store/table/call_stack.h) by its
/// file and line. Without addr2line or debug information, the frame keeps only its function.
[[nodiscard]] std::string with_source_lines(std::string text);

}  // namespace causalcheck
