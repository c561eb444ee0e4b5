#pragma once

#include <string>
#include <string_view>

#include "harness/support/refusal.h"

namespace causalcheck {

/// The whole content of the file at `path`, or of standard input for "-".
///
/// The string has room for 64 bytes more, so that a parser that wants padding need not copy it.
/// Errors: whatever the system says (missing, a folder, no permission), with the path.
[[nodiscard]] Attempt<std::string> read_file(const std::string& path);

/// Makes `bytes` the content of the file at `path`, wholly or not at all.
///
/// Writes a temporary file in the same folder, syncs it and renames it over `path`: a reader sees
/// the old content or the new one, and a full disk leaves nothing under the final name. The folder
/// must exist. A symbolic link stays and what it points to is replaced; a device or pipe is written
/// to directly. Errors: whatever the system says, with the path; the temporary file is gone then.
[[nodiscard]] Attempt<void> write_file_atomically(const std::string& path, std::string_view bytes);

/// Whether a file could be written at `path` in that way, as far as can be told without writing
/// anything. Errors: what is in the way, with the path.
[[nodiscard]] Attempt<void> expect_writable_file(const std::string& path);

/// Whether a folder with files in it could be made at `path`, or is there; in the same way.
[[nodiscard]] Attempt<void> expect_writable_folder(const std::string& path);

/// Writes all of `bytes` to `descriptor`; 0, or the error number.
[[nodiscard]] int write_all(int descriptor, std::string_view bytes);

}  // namespace causalcheck
