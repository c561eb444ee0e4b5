#pragma once

#include "adapters/hosts/virtual_time/simulation.h"

namespace causalcheck::virtual_time {

/// Runs the threads of `simulation` until its first process has ended. Throws Unsupported.
///
/// The next thread is drawn from all that can run. Its turn lasts until it blocks, starts another
/// thread, has used a millisecond, or loses a draw at one of its calls. Some seeds also stall a
/// thread at a call, as a busy machine would. Calls that only read the machine's files take no time
/// and draw nothing, so that other paths and libraries seldom change the schedule. A process
/// that polls without ever waiting is slowed down, since each of its calls costs real time.
void run_scheduler(Simulation& simulation);

}  // namespace causalcheck::virtual_time
