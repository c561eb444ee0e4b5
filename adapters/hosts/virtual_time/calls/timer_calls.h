#pragma once

#include <optional>

#include "adapters/hosts/virtual_time/calls/call_table.h"

namespace causalcheck::virtual_time {

/// Returns when the next one is due.
[[nodiscard]] Nanos fire_due_timers(Simulation& simulation);

/// Answers a read of Call::file, if that is a timerfd that has expired.
[[nodiscard]] std::optional<Next> read_timer_file(Thread& thread);

}  // namespace causalcheck::virtual_time
