#pragma once

#include <optional>

#include "adapters/hosts/virtual_time/simulation.h"

// The kernel queues and delivers signals. We only have to know when a parked thread has one.
namespace causalcheck::virtual_time {

/// A signal is sent to `process` or one of its threads before another thread runs.
void expect_signal(Simulation& simulation, const Process& process);

/// Carries out SIGKILL, SIGSTOP and SIGCONT, which the kernel would at a time of its own. False
/// for other signals.
bool emulate_signal(Simulation& simulation, Process& process, int signal);

/// Sends any signal.
void send_signal(Simulation& simulation, Process& process, int signal);

/// Of the thread and its process, whether blocked or not.
[[nodiscard]] SignalSet pending_signals(Thread& thread);

/// Whether a pending signal ends a wait of `thread`. `mask` replaces the signals that it blocks.
[[nodiscard]] bool is_interrupted(Thread& thread, std::optional<SignalSet> mask = std::nullopt);

}  // namespace causalcheck::virtual_time
