#pragma once

#include <cstdint>

#include "adapters/hosts/virtual_time/calls/call_table.h"

namespace causalcheck::virtual_time {

/// Returns when the next one is due.
[[nodiscard]] Nanos fire_due_timers(Simulation& simulation);

/// What a read of Call::file returns, if that is a timerfd that has expired. Otherwise 0.
[[nodiscard]] std::uint64_t take_expirations(Thread& thread);

}  // namespace causalcheck::virtual_time
