// Sending, awaiting and blocking signals.
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <cstdlib>

#include "adapters/hosts/virtual_time/calls/waiting.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/processes.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

/// Without a live target, the real call finds the error or the zombie.
Next signal_processes(Simulation& simulation, Thread& thread, const std::vector<Process*>& targets,
                      int signal) {
  if (signal == 0) return Next::kResume;
  bool is_emulated = false;
  for (Process* const target : targets) {
    if (target == nullptr) continue;
    is_emulated = emulate_signal(simulation, *target, signal);
    if (!is_emulated) expect_signal(simulation, *target);
  }
  return is_emulated && !thread.is_dead ? answer(thread, 0) : Next::kResume;
}

Next on_kill(Simulation& simulation, Thread& thread) {
  const pid_t id = thread.int_argument(0);
  const pid_t group = id == 0 ? ::getpgid(thread.id()) : -id;
  std::vector<Process*> targets;
  for (Process& process : simulation.processes) {
    const bool is_target = id > 0     ? process.id == id
                           : id == -1 ? &process != thread.process
                                      : ::getpgid(process.id) == group;
    if (is_target && !process.is_dead()) targets.push_back(&process);
  }
  return signal_processes(simulation, thread, targets, thread.int_argument(1));
}

Next on_thread_kill(Simulation& simulation, Thread& thread) {
  const int position = thread.number() == SYS_tkill ? 0 : 1;
  Thread* const target = find_thread(simulation, thread.int_argument(position));
  const int signal = thread.int_argument(position + 1);
  if (target == nullptr || signal == 0) return Next::kResume;
  if (emulate_signal(simulation, *target->process, signal))
    return thread.is_dead ? Next::kResume : answer(thread, 0);
  target->may_have_signals = true;
  target->unpark();
  return Next::kResume;
}

Next on_pidfd_send_signal(Simulation& simulation, Thread& thread) {
  constexpr std::string_view kField = "\nPid:";
  const std::string info =
      proc_text(thread.proc_path("fdinfo/" + std::to_string(thread.int_argument(0))));
  const std::size_t at = info.find(kField);
  if (at == std::string::npos) return Next::kResume;
  Process* const target = find_process(simulation, std::stoi(info.substr(at + kField.size())));
  return signal_processes(simulation, thread, {target}, thread.int_argument(1));
}

Next on_pause(Simulation& /*simulation*/, Thread& thread) {
  const auto mask = thread.number() == SYS_pause
                        ? std::nullopt
                        : std::optional(thread.get<SignalSet>(thread.argument(0)));
  return is_interrupted(thread, mask) ? Next::kResume : Next::kPark;
}

Next on_sigtimedwait(Simulation& simulation, Thread& thread) {
  const std::optional<Nanos> timeout = timespec_at(thread, thread.argument(2));
  if (timeout == 0 || (pending_signals(thread) & thread.get<SignalSet>(thread.argument(0))) != 0 ||
      is_interrupted(thread))
    return Next::kResume;
  wait_at_most(simulation, thread, timeout);
  return is_due(simulation, thread) ? answer(thread, -EAGAIN) : Next::kPark;
}

Next on_signalfd(Simulation& /*simulation*/, Thread& thread) {
  thread.process->signals_of_files |= thread.get<SignalSet>(thread.argument(1));
  return Next::kResume;
}

// A trapped instruction raises SIGSEGV. If that were blocked, the kernel would reset its handler,
// which Java and Go need. So it never is.

Next on_sigprocmask(Simulation& /*simulation*/, Thread& thread) {
  const int how = thread.int_argument(0);
  const auto given = thread.get<SignalSet>(thread.argument(1));
  if ((how != SIG_BLOCK && how != SIG_SETMASK) || (given & only(SIGSEGV)) == 0)
    return Next::kResume;
  const SignalSet before = thread.blocked_signals();
  thread.put(thread.argument(2), before);
  thread.block_signals(((how == SIG_BLOCK ? before : 0) | given) & ~only(SIGSEGV));
  return answer(thread, 0);
}

Next on_sigaction(Simulation& simulation, Thread& thread) {
  constexpr Word kIgnored = 1;  // SIG_IGN; SIG_DFL is 0
  struct Action {               // as the kernel has it
    Word handler = 0;
    Word flags = 0;
    Word restorer = 0;
    SignalSet mask = 0;
  };
  if (thread.argument(1) == 0) return Next::kResume;
  auto action = thread.get<Action>(thread.argument(1));
  const bool is_for_faults = thread.int_argument(0) == SIGSEGV;
  if (action.handler <= kIgnored || (!is_for_faults && (action.mask & only(SIGSEGV)) == 0))
    return Next::kResume;
  action.mask &= ~only(SIGSEGV);
  if (is_for_faults) action.flags |= SA_NODEFER;
  return answer(thread,
                thread.run(SYS_rt_sigaction, {{1, simulation.page.lend(&action, sizeof action)}}));
}

// The kernel would send it while another thread runs.
Next on_set_death_signal(Simulation& /*simulation*/, Thread& thread) {
  if (thread.argument(1) >= NSIG) throw CallError{EINVAL};
  thread.process->signal_at_parents_death = thread.int_argument(1);
  return answer(thread, 0);
}

}  // namespace

TrappedCalls signal_calls() {
  using enum TrappedCall::Cost;
  constexpr TrappedCall::Condition kSetsAnything{.argument = 1, .is_equal = false};
  return {{SYS_kill, on_kill},
          {SYS_rt_sigqueueinfo, on_kill},
          {SYS_tkill, on_thread_kill},
          {SYS_tgkill, on_thread_kill},
          {SYS_rt_tgsigqueueinfo, on_thread_kill},
          {SYS_pidfd_send_signal, on_pidfd_send_signal},
          {SYS_pause, on_pause},
          {SYS_rt_sigsuspend, on_pause},
          {SYS_rt_sigtimedwait, on_sigtimedwait},
          {SYS_signalfd, on_signalfd},
          {SYS_signalfd4, on_signalfd},
          {SYS_rt_sigprocmask, on_sigprocmask, kFree, kSetsAnything},
          {SYS_rt_sigaction, on_sigaction, kFree, kSetsAnything},
          {SYS_prctl, on_set_death_signal, kFree, {{.value = PR_SET_PDEATHSIG}}}};
}

}  // namespace causalcheck::virtual_time
