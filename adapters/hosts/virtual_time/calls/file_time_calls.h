#pragma once

#include <string>

#include "adapters/hosts/virtual_time/simulation.h"

namespace causalcheck::virtual_time {

/// `thread` has made a file, which we reach by `path`.
void note_new_name(Simulation& simulation, const Thread& thread, const std::string& path);

}  // namespace causalcheck::virtual_time
