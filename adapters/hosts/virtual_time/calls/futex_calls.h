#pragma once

#include "adapters/hosts/virtual_time/simulation.h"

namespace causalcheck::virtual_time {

/// When a thread dies, the kernel changes and wakes the futexes of pthread_join and of robust
/// mutexes. But those who wait for them are parked here.
void wake_changed_futexes(Simulation& simulation, const Host& host);

}  // namespace causalcheck::virtual_time
