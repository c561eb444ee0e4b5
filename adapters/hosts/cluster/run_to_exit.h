#pragma once

#include <string>

#include "adapters/support/servers/server.h"
#include "harness/store/runtime.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Runs `command` under a supervisor until it exits, and returns the end of what it printed.
/// Errors: it did not exit with code 0 within `limit`; the text has what it printed.
[[nodiscard]] Result<std::string> run_to_exit(ServerCommand command, Time limit);

}  // namespace causalcheck
