#pragma once

#include <atomic>

namespace causalcheck {

/// Set when the user has asked this process to end, as by Ctrl-C. Long waits for servers then give
/// up, and must not blame the server. A signal handler may set it.
inline std::atomic<bool> process_is_interrupted{false};

}  // namespace causalcheck
