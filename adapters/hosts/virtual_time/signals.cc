#include "adapters/hosts/virtual_time/signals.h"

#include <cstdlib>
#include <string>
#include <string_view>

#include "adapters/hosts/virtual_time/processes.h"

namespace causalcheck::virtual_time {
namespace {

struct SignalState {
  SignalSet pending = 0;
  SignalSet blocked = 0;
  SignalSet without_effect = 0;  // a traced process gets even those that it ignores
};

// Reading /proc takes as long as two stops, so it is done only where a signal may be.
SignalState signal_state(Thread& thread) {
  if (!thread.may_have_signals) return {};
  constexpr SignalSet kIgnoredByDefault =
      only(SIGCHLD) | only(SIGURG) | only(SIGWINCH) | only(SIGTSTP) | only(SIGTTIN) | only(SIGTTOU);
  const std::string status = proc_text(thread.proc_path("status"));
  const auto field = [&status](std::string_view name) -> SignalSet {
    const std::size_t at = status.find(name);
    return at == std::string::npos ? 0 : std::strtoull(&status[at + name.size()], nullptr, 16);
  };
  const SignalState state{field("\nSigPnd:") | field("\nShdPnd:"), field("\nSigBlk:"),
                          field("\nSigIgn:") | (kIgnoredByDefault & ~field("\nSigCgt:"))};
  thread.may_have_signals = state.pending != 0;
  return state;
}

}  // namespace

void expect_signal(Simulation& simulation, const Process& process) {
  for (Thread& thread : simulation.threads) {
    if (thread.process != &process) continue;
    thread.may_have_signals = true;
    thread.unpark();
  }
}

bool emulate_signal(Simulation& simulation, Process& process, int signal) {
  if (signal == SIGKILL) {
    kill_process(simulation, process);
    return true;
  }
  if (signal != SIGSTOP && signal != SIGCONT) return false;
  process.is_paused = signal == SIGSTOP;
  return true;
}

void send_signal(Simulation& simulation, Process& process, int signal) {
  if (emulate_signal(simulation, process, signal)) return;
  ::kill(process.id, signal);
  expect_signal(simulation, process);
}

SignalSet pending_signals(Thread& thread) { return signal_state(thread).pending; }

bool is_interrupted(Thread& thread, std::optional<SignalSet> mask) {
  const SignalState state = signal_state(thread);
  return (state.pending & ~state.without_effect & ~mask.value_or(state.blocked)) != 0;
}

}  // namespace causalcheck::virtual_time
