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

// The harness stops a whole node, and so the parent too.
void check_for_job_control(Simulation& simulation, const Thread& sender, int signal) {
  if ((signal == SIGSTOP && !sender.host().is_harness()) || signal == SIGTSTP ||
      signal == SIGTTIN || signal == SIGTTOU)
    simulation.deviate("job control is not simulated, and no parent hears of a stop");
}

/// Without a live target, the real call finds the error or the zombie.
Next signal_processes(Simulation& simulation, Thread& thread, const std::vector<Process*>& targets,
                      int signal) {
  if (signal <= 0 || signal >= NSIG) return Next::kResume;
  bool is_emulated = false;
  for (Process* const target : targets) {
    if (target == nullptr) continue;
    check_for_job_control(simulation, thread, signal);
    is_emulated = emulate_signal(simulation, *target, signal);
    if (!is_emulated) expect_signal(simulation, *target, signal, target->id);
  }
  return is_emulated && !thread.is_dead ? answer(thread, 0) : Next::kResume;
}

Next on_kill(Simulation& simulation, Thread& thread) {
  const pid_t id = thread.int_argument(0);
  if (id > 0) {
    const Thread* const named = find_thread(simulation, id);
    return signal_processes(simulation, thread, {named == nullptr ? nullptr : named->process},
                            thread.int_argument(1));
  }
  const pid_t group = id == 0 ? ::getpgid(thread.id()) : -id;
  std::vector<Process*> targets;
  for (Process& process : simulation.processes) {
    const bool is_target = id == -1 ? &process != thread.process : ::getpgid(process.id) == group;
    if (is_target && !process.is_dead()) targets.push_back(&process);
  }
  return signal_processes(simulation, thread, targets, thread.int_argument(1));
}

Next on_thread_kill(Simulation& simulation, Thread& thread) {
  const int position = thread.number() == SYS_tkill ? 0 : 1;
  Thread* const target = find_thread(simulation, thread.int_argument(position));
  const int signal = thread.int_argument(position + 1);
  if (target == nullptr || signal == 0) return Next::kResume;
  check_for_job_control(simulation, thread, signal);
  if (emulate_signal(simulation, *target->process, signal))
    return thread.is_dead ? Next::kResume : answer(thread, 0);
  expect_signal(*target, signal);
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
  if (thread.number() != SYS_pause) thread.call->mask = thread.get<SignalSet>(thread.argument(0));
  return is_interrupted(thread) ? Next::kResume : Next::kPark;
}

Next on_sigtimedwait(Simulation& simulation, Thread& thread) {
  const std::optional<Nanos> timeout = timespec_at(thread, thread.argument(2));
  thread.may_have_signals = true;  // the kernel may have sent SIGPIPE
  if (timeout == 0 || (pending_signals(thread) & thread.get<SignalSet>(thread.argument(0))) != 0 ||
      is_interrupted(thread))
    return Next::kResume;
  wait_at_most(simulation, thread, timeout);
  return is_due(simulation, thread) ? answer(thread, -EAGAIN) : unless_stopped(thread, Next::kPark);
}

Next on_signalfd(Simulation& /*simulation*/, Thread& thread) {
  thread.process->signals_of_files |= thread.get<SignalSet>(thread.argument(1));
  return Next::kResume;
}

// A trapped instruction raises SIGSEGV. If that were blocked, the kernel would reset its handler,
// which Java and Go need. So it never is, although a thread is told otherwise.

Next on_sigprocmask(Simulation& /*simulation*/, Thread& thread) {
  const bool changes = thread.argument(1) != 0;
  const int how = changes ? thread.int_argument(0) : SIG_BLOCK;
  if (how < SIG_BLOCK || how > SIG_SETMASK || thread.argument(3) != sizeof(SignalSet))
    return Next::kResume;
  const SignalSet given = changes ? thread.get<SignalSet>(thread.argument(1)) : 0;
  if (!thread.blocks_faults && (given & only(SIGSEGV)) == 0) return Next::kResume;
  const SignalSet before = thread.blocked_signals() | (thread.blocks_faults ? only(SIGSEGV) : 0);
  const SignalSet after = how == SIG_SETMASK ? given
                          : how == SIG_BLOCK ? before | given
                                             : before & ~given;
  thread.put(thread.argument(2), before);
  thread.blocks_faults = (after & only(SIGSEGV)) != 0;
  thread.block_signals(after & ~only(SIGSEGV));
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
  const int signal = thread.int_argument(0);
  if (signal <= 0 || signal >= NSIG) return Next::kResume;
  Process& process = *thread.process;
  const bool changes = thread.argument(1) != 0;
  Action action = changes ? thread.get<Action>(thread.argument(1)) : Action{};
  const bool blocks = action.handler > kIgnored && (action.mask & only(SIGSEGV)) != 0;
  const bool defers =
      action.handler > kIgnored && signal == SIGSEGV && (action.flags & SA_NODEFER) == 0;
  const bool has_blocked = (process.handlers_that_block_faults & only(signal)) != 0;
  const bool has_deferred = signal == SIGSEGV && process.defers_faults;
  if (!blocks && !defers && !has_blocked && !has_deferred) return Next::kResume;
  if (blocks) action.mask &= ~only(SIGSEGV);
  if (defers) action.flags |= SA_NODEFER;
  const std::int64_t result = thread.run(
      SYS_rt_sigaction, {{1, changes ? simulation.page.lend(&action, sizeof action) : 0}});
  if (result != 0) return answer(thread, result);
  if (thread.argument(2) != 0) {
    auto old = thread.get<Action>(thread.argument(2));
    if (has_blocked) old.mask |= only(SIGSEGV);
    if (has_deferred) old.flags &= ~Word{SA_NODEFER};
    thread.put(thread.argument(2), old);
  }
  if (changes && blocks != has_blocked) process.handlers_that_block_faults ^= only(signal);
  if (changes && signal == SIGSEGV) process.defers_faults = defers;
  return answer(thread, 0);
}

// The kernel would send it while another thread runs.
Next on_set_death_signal(Simulation& /*simulation*/, Thread& thread) {
  if (thread.argument(1) >= NSIG) throw CallError{EINVAL};
  thread.process->signal_at_parents_death = thread.int_argument(1);
  return answer(thread, 0);
}

Next on_get_death_signal(Simulation& /*simulation*/, Thread& thread) {
  thread.put(thread.argument(1), thread.process->signal_at_parents_death);
  return answer(thread, 0);
}

}  // namespace

TrappedCalls signal_calls() {
  using enum TrappedCall::Cost;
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
          {SYS_rt_sigprocmask, on_sigprocmask, kFree},
          {SYS_rt_sigaction, on_sigaction, kFree},
          {SYS_prctl, on_set_death_signal, kFree, {{.value = PR_SET_PDEATHSIG}}},
          {SYS_prctl, on_get_death_signal, kFree, {{.value = PR_GET_PDEATHSIG}}}};
}

}  // namespace causalcheck::virtual_time
