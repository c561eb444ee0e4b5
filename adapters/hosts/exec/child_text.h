#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "adapters/hosts/exec/child.h"
#include "harness/support/result.h"

// What an adapter's process has printed, as messages show it.
namespace causalcheck {

/// A line of its standard error is cut off here.
inline constexpr std::size_t kWordsLineMax = 500;

/// The start of `text`, without secrets.
[[nodiscard]] std::string excerpt_of(std::string_view text, std::size_t bytes_max);
/// Each line of `words` on a new, indented line.
[[nodiscard]] std::string indented_words(std::string_view words);
/// How the process has failed, with enough of its output to show the assertion.
[[nodiscard]] std::string runner_failure_text(const Child& child, const std::string& how);
/// The message on one line, and below it the frames, which the library may have appended already.
[[nodiscard]] Error error_with_frames(ErrorCode code, std::string_view text,
                                      const ErrorFacts& facts);

}  // namespace causalcheck
