#include "adapters/hosts/virtual_time/signals.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <string_view>

#include "adapters/hosts/virtual_time/processes.h"

namespace causalcheck::virtual_time {
namespace {

/// The sets of signals in a thread's "status".
class SignalFields {
 public:
  explicit SignalFields(const Tracee& thread) : status_(proc_text(thread.proc_path("status"))) {}

  [[nodiscard]] SignalSet own() const { return field("\nSigPnd:"); }
  [[nodiscard]] SignalSet shared() const { return field("\nShdPnd:"); }
  [[nodiscard]] SignalSet blocked() const { return field("\nSigBlk:"); }
  [[nodiscard]] SignalSet ignored() const { return field("\nSigIgn:"); }
  [[nodiscard]] SignalSet caught() const { return field("\nSigCgt:"); }

 private:
  [[nodiscard]] SignalSet field(std::string_view name) const {
    const std::size_t at = status_.find(name);
    return at == std::string::npos ? 0 : std::strtoull(&status_[at + name.size()], nullptr, 16);
  }

  const std::string status_;
};

/// The thread that gets `signal` of the process in the place of `thread`, or null.
Thread* other_taker(const Thread& thread, int signal) {
  const auto found = thread.process->takers.find(signal);
  if (found == thread.process->takers.end() || found->second == &thread) return nullptr;
  Thread& taker = *found->second;
  if (taker.call && taker.number() == SYS_exit) return nullptr;
  const SignalSet blocked =
      taker.call && taker.call->mask ? *taker.call->mask : taker.blocked_signals();
  return (blocked & only(signal)) == 0 ? &taker : nullptr;
}

struct SignalState {
  SignalSet pending = 0;
  SignalSet blocked = 0;
  SignalSet without_effect = 0;  // a traced process gets even those that it ignores
};

// Reading /proc takes as long as two stops, so it is done only where a signal may be.
SignalState signal_state(Thread& thread) {
  if (!thread.may_have_signals) return {};
  constexpr SignalSet kIgnoredByDefault = only(SIGCHLD) | only(SIGURG) | only(SIGWINCH) |
                                          only(SIGCONT) | only(SIGTSTP) | only(SIGTTIN) |
                                          only(SIGTTOU);
  const SignalFields fields(thread);
  SignalSet shared = fields.shared();
  thread.may_have_signals = (fields.own() | shared) != 0;
  for (const auto& [signal, taker] : thread.process->takers) {
    if ((shared & fields.caught() & only(signal)) != 0 && other_taker(thread, signal) != nullptr)
      shared &= ~only(signal);
  }
  return {fields.own() | shared, fields.blocked(),
          fields.ignored() | (kIgnoredByDefault & ~fields.caught())};
}

bool is_for_one_thread(const siginfo_t& info) {
  constexpr SignalSet kFaults =
      only(SIGSEGV) | only(SIGBUS) | only(SIGFPE) | only(SIGILL) | only(SIGTRAP) | only(SIGSYS);
  return info.si_code == SI_TKILL || (info.si_code > 0 && (only(info.si_signo) & kFaults) != 0);
}

void pause_process(Simulation& simulation, Process& process) {
  process.is_paused = true;
  for (Thread& thread : simulation.threads) {
    if (thread.process != &process || !thread.call || !thread.call->reply_at_stop) continue;
    thread.call->reply = thread.call->reply_at_stop;
    thread.unpark();
  }
}

// The real signal is sent only to a program that may notice it.
void continue_process(Simulation& simulation, Process& process) {
  process.is_paused = false;
  const SignalFields fields{Tracee(process.id)};
  if (((fields.caught() | fields.blocked()) & only(SIGCONT)) == 0) return;
  ::kill(process.id, SIGCONT);
  expect_signal(simulation, process, SIGCONT, process.id);
}

}  // namespace

void expect_signal(Simulation& simulation, Process& process, int signal, pid_t taker) {
  process.takers.erase(signal);
  for (Thread& thread : simulation.threads) {
    if (thread.process != &process || thread.is_dead) continue;
    if (thread.id() == taker) process.takers[signal] = &thread;
    thread.may_have_signals = true;
    thread.unpark();
  }
}

void expect_signal(Thread& thread, int signal) {
  thread.process->takers.erase(signal);
  thread.may_have_signals = true;
  thread.unpark();
}

// No process may forge the sender of a signal, so that is put back when the taker has stopped.
bool keeps_signal(Thread& thread, int signal) {
  constexpr int kFirstQueuedSignal = 32;
  const auto find_passed = [signal](Thread& one) {
    return std::ranges::find_if(
        one.passed_signals, [signal](const siginfo_t& info) { return info.si_signo == signal; });
  };
  if (const auto passed = find_passed(thread); passed != thread.passed_signals.end()) {
    thread.set_signal_info(*passed);
    thread.passed_signals.erase(passed);
    return true;
  }
  Thread* const taker = other_taker(thread, signal);
  if (taker == nullptr) return true;
  const siginfo_t info = thread.signal_info();
  if (is_for_one_thread(info) || (SignalFields(thread).caught() & only(signal)) == 0) return true;
  if (signal >= kFirstQueuedSignal || find_passed(*taker) == taker->passed_signals.end())
    taker->passed_signals.push_back(info);
  ::syscall(SYS_tgkill, thread.process->id, taker->id(), signal);
  taker->may_have_signals = true;
  taker->unpark();
  return false;
}

bool emulate_signal(Simulation& simulation, Process& process, int signal) {
  if (signal == SIGKILL) kill_process(simulation, process);
  if (signal == SIGSTOP) pause_process(simulation, process);
  if (signal == SIGCONT) continue_process(simulation, process);
  return signal == SIGKILL || signal == SIGSTOP || signal == SIGCONT;
}

void send_signal(Simulation& simulation, Process& process, int signal) {
  if (emulate_signal(simulation, process, signal)) return;
  ::kill(process.id, signal);
  expect_signal(simulation, process, signal, process.id);
}

SignalSet pending_signals(Thread& thread) { return signal_state(thread).pending; }

bool is_interrupted(Thread& thread) {
  const SignalState state = signal_state(thread);
  return (state.pending & ~state.without_effect & ~thread.call->mask.value_or(state.blocked)) != 0;
}

}  // namespace causalcheck::virtual_time
