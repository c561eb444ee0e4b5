#include "adapters/hosts/virtual_time/processes.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/personality.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>

#include "adapters/hosts/virtual_time/calls/call_table.h"
#include "adapters/hosts/virtual_time/calls/futex_calls.h"
#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/hosts/virtual_time/instructions.h"
#include "adapters/hosts/virtual_time/signals.h"

namespace causalcheck::virtual_time {
namespace {

constexpr int kShellSignalBase = 128;

Process& add_process(Simulation& simulation, pid_t id, pid_t parent, Host& host) {
  const auto handle = checked(::syscall(SYS_pidfd_open, id, 0), "open a process");
  return simulation.processes.emplace_back(
      Process{id, parent, &host, FileDescriptor(static_cast<int>(handle))});
}

// The limits of the machine would move the stack and the libraries, and size tables.
void fix_limit(__rlimit_resource resource, rlim_t wanted, rlim_t most = RLIM_INFINITY) {
  rlimit limit{};
  ::getrlimit(resource, &limit);
  limit.rlim_max = std::min(most, limit.rlim_max);
  limit.rlim_cur = std::min(wanted, limit.rlim_max);
  ::setrlimit(resource, &limit);
}

/// In the child. It waits for the end of `go`, by which time it is traced.
[[noreturn]] void become_first_process(int go, std::vector<std::string>& command) {
  constexpr rlim_t kFiles = 16'384;
  constexpr rlim_t kFilesMax = 65'536;  // some servers insist on so many
  constexpr rlim_t kStackBytes = 8U << 20U;
  char nothing = 0;
  static_cast<void>(!::read(go, &nothing, 1));
  ::setsid();
  for (int signal = 1; signal < NSIG; ++signal) std::signal(signal, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::umask(022);
  fix_limit(RLIMIT_NOFILE, kFiles, kFilesMax);
  fix_limit(RLIMIT_STACK, kStackBytes);
  fix_limit(RLIMIT_CORE, 0);
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  std::vector<char*> words;
  words.reserve(command.size() + 1);
  for (std::string& word : command) words.push_back(word.data());
  words.push_back(nullptr);
  // The trap comes last, since an allocator that reads the clock would advance virtual time.
  if (install_call_filter() && trap_rdtsc() == 0) ::execvp(words.front(), words.data());
  std::perror(words.front());
  ::_exit(127);
}

/// Puts our vDSO and our random bytes in the place of the kernel's.
void patch_auxiliary_vector(Thread& thread, Word stack) {
  constexpr std::size_t kRandomBytes = 16;
  // The count of the arguments, they, a null, the variables and another null come first.
  Word at = stack + sizeof(Word) * (thread.get<Word>(stack) + 2);
  while (thread.get<Word>(at) != 0) at += sizeof(Word);
  for (at += sizeof(Word);; at += sizeof(Elf64_auxv_t)) {
    const auto entry = thread.get<Elf64_auxv_t>(at);
    if (entry.a_type == AT_NULL) return;
    if (entry.a_type == AT_SYSINFO_EHDR) thread.put(at + sizeof(Word), SharedPage::kAddress);
    if (entry.a_type == AT_RANDOM) {
      thread.write(entry.a_un.a_val, thread.host().entropy.bytes(kRandomBytes).data(),
                   kRandomBytes);
    }
  }
}

/// Moves a process of the harness to the host that its environment names, if any.
void move_to_named_host(Simulation& simulation, Thread& thread) {
  const std::string variables = '\0' + proc_text(thread.proc_path("environ"));
  const std::string prefix = '\0' + std::string(kHostVariable) + '=';
  const std::size_t at = variables.find(prefix);
  if (at == std::string::npos) return;
  const long number = std::strtol(&variables[at + prefix.size()], nullptr, 10);
  Host& host = simulation.host(static_cast<int>(std::clamp<long>(number, kClientHost, kLastHost)));
  thread.process->host = &host;
  if (const auto log = status_at(thread.proc_path("fd/2"))) host.logs.insert(id_of(*log));
}

void end_vfork(Simulation& simulation, pid_t child) {
  for (Thread& thread : simulation.threads) {
    if (thread.vfork_child == child) thread.vfork_child = 0;
  }
}

pid_t parent_of(pid_t process) {
  const std::string stat = proc_text("/proc/" + std::to_string(process) + "/stat");
  return std::stoi(StatFields::at(stat, StatFields::kParent));
}

void on_process_death(Simulation& simulation, Process& process, Stop stop) {
  process.handle = {};
  process.timers.clear();
  if (process.id == simulation.first_process) {
    simulation.outcome.exit_code = WIFEXITED(stop.status)
                                       ? WEXITSTATUS(stop.status)
                                       : kShellSignalBase + WTERMSIG(stop.status);
  }
  // Many programs try IPv6 first, and do without it.
  if (process.has_asked_for_ipv6 && !process.has_used_ipv4 && WIFEXITED(stop.status))
    simulation.deviate("a program asked only for IPv6, which is not simulated", Harm::kFailure);
  end_vfork(simulation, process.id);
  if (Process* const parent = find_process(simulation, process.parent))
    expect_signal(simulation, *parent, SIGCHLD, process.parent_thread);
  // As process 1 we inherit its zombies, which would seem alive to whoever reads a pid file.
  while (::waitpid(-1, nullptr, WNOHANG | __WALL) > 0) {
  }
  for (Process& child : simulation.processes) {
    if (child.is_dead() || child.parent != process.id) continue;
    child.parent = child.parent_thread = parent_of(child.id);
    if (child.signal_at_parents_death != 0)
      send_signal(simulation, child, child.signal_at_parents_death);
  }
}

// Linux sends the signal of a parent's death when the thread exits that has made the child.
void leave_children(Simulation& simulation, const Thread& thread) {
  for (Process& child : simulation.processes) {
    if (child.is_dead() || child.parent_thread != thread.id()) continue;
    child.parent_thread = child.parent;
    if (child.signal_at_parents_death != 0)
      send_signal(simulation, child, child.signal_at_parents_death);
  }
}

}  // namespace

std::map<int, std::string> Process::files() const {
  std::map<int, std::string> names;
  std::error_code gone;
  for (const auto& entry : std::filesystem::directory_iterator(Tracee(id).proc_path("fd"), gone))
    names[std::stoi(entry.path().filename())] = link_text(entry.path());
  return names;
}

FileDescriptor Process::copy_of(int file) const {
  const auto copy = ::syscall(SYS_pidfd_getfd, handle.get(), file, 0);
  if (copy < 0 && errno != EBADF) checked(copy, "copy a descriptor, which needs Linux 5.6");
  return FileDescriptor(static_cast<int>(copy));
}

Process* find_process(Simulation& simulation, pid_t id) {
  const auto found = std::ranges::find_if(
      simulation.processes, [id](const Process& one) { return one.id == id && !one.is_dead(); });
  return found == simulation.processes.end() ? nullptr : &*found;
}

Thread* find_thread(Simulation& simulation, pid_t id) {
  const auto found = std::ranges::find_if(
      simulation.threads, [id](const Thread& one) { return one.id() == id && !one.is_dead; });
  return found == simulation.threads.end() ? nullptr : &*found;
}

void start_first_process(Simulation& simulation, std::vector<std::string> command) {
  constexpr long kOptions = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE |
                            PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACESYSGOOD |
                            PTRACE_O_EXITKILL;
  // Without the second, select would write back how much real time was left.
  checked(::personality(ADDR_NO_RANDOMIZE | STICKY_TIMEOUTS), "turn off address randomization");
  std::array<int, 2> ends{};
  checked(::pipe2(ends.data(), O_CLOEXEC), "make a pipe");
  const FileDescriptor go(ends[0]);
  FileDescriptor until_traced(ends[1]);
  const pid_t id = checked(::fork(), "start a process");
  if (id == 0) {
    until_traced = {};
    become_first_process(go.get(), command);
  }
  checked(::ptrace(PTRACE_SEIZE, id, 0, kOptions), "trace a process with ptrace");
  checked(::ptrace(PTRACE_INTERRUPT, id, 0, 0), "stop a process with ptrace");
  simulation.first_process = id;
  Process& process = add_process(simulation, id, ::getpid(), simulation.host(kHarnessHost));
  static_cast<void>(simulation.threads.emplace_back(id, process).await());
}

void on_birth(Simulation& simulation, Thread& parent, int event) {
  const auto id = static_cast<pid_t>(parent.event_message());
  if (simulation.early_births.erase(id) == 0) static_cast<void>(Tracee(id).await());
  Process* process = parent.process;
  if (::syscall(SYS_tgkill, process->id, id, 0) != 0) {
    process = &add_process(simulation, id, parent.process->id, parent.host());
    process->signals_of_files = parent.process->signals_of_files;
    process->parent_thread = parent.id();
    process->handlers_that_block_faults = parent.process->handlers_that_block_faults;
    process->defers_faults = parent.process->defers_faults;
    process->has_used_ipv4 = parent.process->has_used_ipv4;
  }
  Thread& child = simulation.threads.emplace_back(id, *process);
  child.watcher = parent.watcher;
  child.may_have_signals = parent.may_have_signals;
  child.blocks_faults = parent.blocks_faults;
  child.processors = parent.processors;
  if (event == PTRACE_EVENT_VFORK) parent.vfork_child = id;
}

void on_exec(Simulation& simulation, Thread& thread) {
  constexpr Word kCodeSegmentOf64Bits = 0x33;
  constexpr long kSyscallInstruction = 0x050F;
  thread.resume(0, PTRACE_SYSCALL);
  static_cast<void>(thread.await());
  const user_regs_struct entry = thread.load_registers();
  const std::string program = link_text(thread.proc_path("exe"));
  if (entry.cs != kCodeSegmentOf64Bits) throw Unsupported(program + " is a 32-bit program");
  simulation.outcome.files.insert(program);
  if (thread.host().is_harness()) move_to_named_host(simulation, thread);

  // The program's first instruction has to make our calls.
  const long code = ::ptrace(PTRACE_PEEKTEXT, thread.id(), entry.rip, 0);
  checked(::ptrace(PTRACE_POKETEXT, thread.id(), entry.rip, kSyscallInstruction),
          "patch a program");
  const auto segment = static_cast<Word>(simulation.page.segment());
  const std::int64_t mapped =
      thread.run_at(entry.rip, SYS_shmat, {{0, segment}, {1, SharedPage::kAddress}, {2, SHM_EXEC}});
  if (mapped < 0) throw Unsupported("cannot map the clock into " + program);
  trap_cpuid(thread, entry.rip);
  checked(::ptrace(PTRACE_POKETEXT, thread.id(), entry.rip, code), "patch a program");
  thread.store_registers();

  patch_auxiliary_vector(thread, entry.rsp);
  thread.process->timers.remove_if(
      [](const Timer& one) { return one.kind == Timer::Kind::kPosix; });
  thread.process->takers.clear();
  thread.process->handlers_that_block_faults = 0;
  thread.process->defers_faults = false;
  end_vfork(simulation, thread.id());
}

void on_death(Simulation& simulation, Thread& thread, Stop stop) {
  thread.is_dead = true;
  thread.unpark();
  thread.call.reset();
  std::erase_if(thread.process->takers, [&](const auto& taker) { return taker.second == &thread; });
  // The first thread is reported last.
  if (thread.id() == thread.process->id) return on_process_death(simulation, *thread.process, stop);
  if (thread.number() == SYS_exit) leave_children(simulation, thread);
  if (Thread* const first = find_thread(simulation, thread.process->id);
      first != nullptr && first->call && first->number() == SYS_exit) {
    first->unpark();
  }
}

void reap(Simulation& simulation, Process& process) {
  const auto reap_thread = [&simulation](Thread& thread) {
    Stop stop = thread.await();
    while (!stop.is_death()) stop = thread.await();
    on_death(simulation, thread, stop);
  };
  for (Thread& thread : simulation.threads) {
    if (!thread.is_dead && thread.process == &process && thread.id() != process.id)
      reap_thread(thread);
  }
  if (Thread* const first = find_thread(simulation, process.id)) reap_thread(*first);
  wake_changed_futexes(simulation, *process.host);
}

void kill_process(Simulation& simulation, Process& process) {
  if (process.is_dead()) return;
  ::kill(process.id, SIGKILL);
  reap(simulation, process);
}

}  // namespace causalcheck::virtual_time
