#pragma once

#include <string>

#include "adapters/hosts/exec/exec_channel.h"

namespace causalcheck {

/// The store's folder lies inside the watched one, so that the store may also replace it, sync its
/// parent, or put files next to it.
inline constexpr const char* kWatchedName = "/disk";
inline constexpr const char* kDataName = "data";

/// The setup of a program that gets a folder of its own in $CAUSALCHECK_FOLDER. Where no temporary
/// folder can be made, the program gets none.
[[nodiscard]] ChildSetup setup_with_folder();

/// While this is set, nothing guards the user's files. So a library makes no store that should live
/// in a folder, and responds to hello with "needs_guard".
inline constexpr const char* kUnguardedVariable = "CAUSALCHECK_UNGUARDED";

/// Gives `setup`, which is for `command`, its OutsideFiles if it has a folder.
void guard_outside_files(const std::string& command, ChildSetup& setup);

}  // namespace causalcheck
