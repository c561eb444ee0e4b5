#pragma once

#include <optional>

#include "adapters/hosts/virtual_time/simulation.h"

namespace causalcheck::virtual_time {

/// Interrupts our waits every few milliseconds of real time. Throws Unsupported.
void start_real_ticks();
void stop_real_ticks();

/// Lets `thread` run, with `signal` if that is not 0, until its next stop. `may_end_others` says
/// that it could take the other threads of its process with it.
///
/// None if it spins: it waits for another thread without any system call. Real time shows that, but
/// must not decide where it stops. So it is stepped until its state repeats, and left at the least
/// state of that cycle. A spin that counts has no cycle, and is preempted wherever it is. That is
/// noted as a deviation.
[[nodiscard]] std::optional<Stop> run_until_stop(Simulation& simulation, Thread& thread, int signal,
                                                 bool may_end_others);

}  // namespace causalcheck::virtual_time
