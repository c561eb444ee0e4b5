#pragma once

#include <string>
#include <vector>

#include "adapters/hosts/virtual_time/simulation.h"

// Births and deaths. Each is complete before another thread runs: a process that is still closing
// its files would change the execution in real time.
namespace causalcheck::virtual_time {

/// Starts the first process, traced and stopped.
void start_first_process(Simulation& simulation, std::vector<std::string> command);

/// `parent` has stopped at `event`, which is that of a clone, fork or vfork.
void on_birth(Simulation& simulation, Thread& parent, int event);

/// `thread` has stopped inside a successful execve.
void on_exec(Simulation& simulation, Thread& thread);

/// waitpid has reported the death of `thread`.
void on_death(Simulation& simulation, Thread& thread, Stop stop);

/// Waits for all threads of a process that is dying.
void reap(Simulation& simulation, Process& process);

/// SIGKILL, which acts even on a stopped thread.
void kill_process(Simulation& simulation, Process& process);

/// The live one of that id, or null.
[[nodiscard]] Process* find_process(Simulation& simulation, pid_t id);
[[nodiscard]] Thread* find_thread(Simulation& simulation, pid_t id);

}  // namespace causalcheck::virtual_time
