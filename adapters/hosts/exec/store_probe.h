#pragma once

#include <chrono>

#include "adapters/hosts/exec/exec_channel.h"

namespace causalcheck {

/// Sends `probe` to an adapter whose offer asks for it, and adds the answer to `hello`. The probe
/// makes the first calls of the store. If one hangs or exits, the adapter is killed and the offer
/// gets a `probe_failure`; the runs then show the call. `start_time` is how long hello took.
void probe_store(ExecChannel& channel, std::chrono::nanoseconds start_time, ExecHello& hello);

}  // namespace causalcheck
