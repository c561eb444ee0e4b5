#pragma once

#include <atomic>

namespace causalcheck {

/// If set, the Watchdog calls it just before it ends the process.
inline std::atomic<void (*)()> before_exit_of_stuck_run{nullptr};

}  // namespace causalcheck
