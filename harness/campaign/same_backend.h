#pragma once

#include <string_view>

namespace causalcheck {

/// Whether two backends, as the command line names them, are the same store for a corpus.
///
/// Passwords do not count. In a command (`exec:`, `sync:`) neither do quoting, a leading "./", or
/// the directory and version of an interpreter: "exec:/venv/bin/python3.12 a.py" is
/// "exec:python3 ./a.py".
[[nodiscard]] bool is_same_backend(std::string_view one, std::string_view other);

}  // namespace causalcheck
