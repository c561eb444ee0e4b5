#pragma once

#include "adapters/hosts/virtual_time/simulation.h"

// The kernel queues and delivers signals. We have to know when a parked thread has one, and to
// choose the thread: Linux prefers the main one, but of traced threads any takes a signal.
namespace causalcheck::virtual_time {

/// `signal` is sent to `process` before another thread runs. It goes to the thread `taker`, if that
/// lives and does not block it.
void expect_signal(Simulation& simulation, Process& process, int signal, pid_t taker);

/// The same for a signal that is sent to one thread.
void expect_signal(Thread& thread, int signal);

/// `thread` has stopped to take `signal`. False if that was passed on to its taker.
[[nodiscard]] bool keeps_signal(Thread& thread, int signal);

/// Carries out SIGKILL, SIGSTOP and SIGCONT, which the kernel would at a time of its own. False
/// for other signals.
bool emulate_signal(Simulation& simulation, Process& process, int signal);

/// Sends any signal.
void send_signal(Simulation& simulation, Process& process, int signal);

/// Of the thread and its process, whether blocked or not, but for those that go to another thread.
[[nodiscard]] SignalSet pending_signals(Thread& thread);

/// Whether a pending signal ends a wait of `thread`.
[[nodiscard]] bool is_interrupted(Thread& thread);

}  // namespace causalcheck::virtual_time
