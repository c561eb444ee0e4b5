#pragma once

#include <string>

// The files that a store may change although they are older than the test
// (docs/reference/your-data.md).

namespace causalcheck {

/// Further files and directories, with colons between them.
inline constexpr const char* kWritableVariable = "CAUSALCHECK_WRITABLE";

[[nodiscard]] bool is_named_as_log(const std::string& path);

/// `real` has no symbolic links, and this process can open the file as `reached`. A write-ahead log
/// has the name of a log too, but it is binary, or the store `has_read` it.
[[nodiscard]] bool is_writable(const std::string& real, const std::string& reached, bool has_read);

}  // namespace causalcheck
