#pragma once

#include <string>

// How a replay reaches the breakpoints in a store that usually runs in a child process.

namespace causalcheck {

/// Whether this process runs under a debugger, and replays a run that needs no child process. If
/// the run needs one, prints how to debug that.
[[nodiscard]] bool replays_in_debugged_process();

/// The debugger that CAUSALCHECK_DEBUG names, as the start of a command. Empty if none.
[[nodiscard]] std::string debugger_of_child();

}  // namespace causalcheck
