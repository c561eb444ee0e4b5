#pragma once

#include <optional>
#include <string>

#include "adapters/hosts/virtual_time/simulation.h"

namespace causalcheck::virtual_time {

/// Whether the file at the absolute `path` would tell of the machine's load, memory or devices.
[[nodiscard]] bool shows_machine(const std::string& path);

/// Whether it is one that servers read only to tune themselves, and that many machines lack.
[[nodiscard]] bool is_seldom_needed(const std::string& path);

/// What `thread` finds in such a file. None if it is to be missing.
[[nodiscard]] std::optional<std::string> canned_file(Simulation& simulation, Thread& thread,
                                                     const std::string& path);

}  // namespace causalcheck::virtual_time
