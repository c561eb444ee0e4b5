#pragma once

#include <cstdint>
#include <optional>
#include <string>

// Finds in a process's standard error why it failed. `file` is a descriptor of that output. Each
// result is one line without secrets: a message, and then the top frames of the store's own code.

namespace causalcheck {

/// The first report of a sanitizer from the offset `from` on. Moves `from` past the lines before
/// it, so that a growing file is read only once.
[[nodiscard]] std::optional<std::string> sanitizer_report_in(int file, std::int64_t& from);

/// Of a process that has ended: the sanitizer's headline, the assertion or the panic, or else its
/// last lines. Empty if it printed nothing.
[[nodiscard]] std::string crash_text_in(int file);

/// The end of the output as it is, with its secrets.
[[nodiscard]] std::string raw_end_of(int file);

/// The last lines of the last paragraph of `words`.
[[nodiscard]] std::string last_lines_of(std::string words);

/// A C++ store in a folder prints this line before the stack of a fatal signal.
inline constexpr const char* kFatalSignalLine = "causalcheck: fatal signal, with this stack:";

}  // namespace causalcheck
