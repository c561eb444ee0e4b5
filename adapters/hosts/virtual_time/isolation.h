#pragma once

#include <sys/types.h>

#include <set>

#include "adapters/hosts/virtual_time/simulator.h"

namespace causalcheck::virtual_time {

/// Where the programs keep their files, as TMPDIR.
inline constexpr const char* kScratchFolder = "/dev/shm/causalcheck";

/// Goes on as process 1 of new namespaces, as `simulate` says, and on one core. Whatever runs or is
/// stored there ends with it. Returns the devices of the new file systems. Throws Unsupported.
[[nodiscard]] std::set<dev_t> isolate(const SimulatorOptions& options);

}  // namespace causalcheck::virtual_time
