#include "adapters/hosts/virtual_time/tracee.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <array>
#include <climits>
#include <csignal>
#include <filesystem>
#include <sstream>

#include "adapters/hosts/virtual_time/errors.h"
#include "adapters/support/servers/process_tree.h"

namespace causalcheck::virtual_time {
namespace {

constexpr Word kSyscallBytes = 2;
constexpr Word kNoCall = ~Word{0};
constexpr int kStopAtCall = SIGTRAP | 0x80;  // PTRACE_O_TRACESYSGOOD
constexpr std::array kArgumentRegisters{&user_regs_struct::rdi, &user_regs_struct::rsi,
                                        &user_regs_struct::rdx, &user_regs_struct::r10,
                                        &user_regs_struct::r8,  &user_regs_struct::r9};

iovec remote_range(Word address, std::size_t size) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is an address of another process
  return {reinterpret_cast<void*>(address), size};
}

[[noreturn]] void throw_gone() {
  throw Unsupported("a process of the simulation was ended from outside");
}

}  // namespace

bool Stop::is_death() const { return !WIFSTOPPED(status); }
bool Stop::is_at_call() const { return !is_death() && WSTOPSIG(status) == kStopAtCall; }
int Stop::signal() const {
  return is_death() || event() != 0 || is_at_call() ? 0 : WSTOPSIG(status);
}

std::string proc_text(const std::string& path) { return process_tree::content_of(path); }

std::string own_path_of(int file) { return "/proc/self/fd/" + std::to_string(file); }

std::string link_text(const std::string& path) {
  std::error_code missing;
  return std::filesystem::read_symlink(path, missing);
}

std::string StatFields::at(const std::string& stat, int field) {
  // The second field is a name in brackets, which may hold anything.
  std::istringstream fields(stat.substr(stat.rfind(')') + 1));
  std::string word;
  for (int number = kState; number <= field; ++number) {
    if (!(fields >> word)) return "0";
  }
  return word;
}

std::string Tracee::proc_path(const std::string& name) const {
  return "/proc/" + std::to_string(id_) + '/' + name;
}

std::string Tracee::reach(int directory, const std::string& path) const {
  for (const std::string_view own : {"/proc/self/", "/proc/thread-self/"}) {
    if (path.starts_with(own)) return proc_path(path.substr(own.size()));
  }
  if (path.starts_with("/dev/fd/")) return proc_path(path.substr(path.find("fd/")));
  if (path.starts_with('/')) return path;
  const std::string start =
      proc_path(directory == AT_FDCWD ? "cwd" : "fd/" + std::to_string(directory));
  return path.empty() ? start : start + '/' + path;
}

void Tracee::control(__ptrace_request request, Word address, const void* data) const {
  if (::ptrace(request, id_, address, data) != 0) throw_gone();
}

void Tracee::resume(int signal, __ptrace_request how) const {
  if (::ptrace(how, id_, 0, static_cast<long>(signal)) != 0) throw_gone();
}

Stop Tracee::await() const {
  Stop stop;
  for (int ticks_asleep = 0; ::waitpid(id_, &stop.status, __WALL) < 0; note_tick(ticks_asleep)) {
    if (errno != EINTR) throw_gone();
  }
  return stop;
}

// No other thread runs, so nothing would wake it. Waiting for the disk or a processor has another
// state.
void Tracee::note_tick(int& ticks_asleep) const {
  constexpr int kTicksAsleepMax = 300;
  const std::string stat = proc_text(proc_path("stat"));
  const std::string state = StatFields::at(stat, StatFields::kState);
  if ((state != "S" && state != "Z") || ++ticks_asleep < kTicksAsleepMax) return;
  if (state == "Z") throw_gone();
  const std::string call = proc_text(proc_path("syscall"));
  const std::size_t name = stat.find('(') + 1;
  throw Unsupported(stat.substr(name, stat.rfind(')') - name) + " blocks in system call " +
                    call.substr(0, call.find(' ')) + ", which is not simulated");
}

Word Tracee::event_message() const {
  Word message = 0;
  control(PTRACE_GETEVENTMSG, 0, &message);
  return message;
}

user_regs_struct& Tracee::load_registers() {
  control(PTRACE_GETREGS, 0, &registers_);
  return registers_;
}

void Tracee::store_registers() const { control(PTRACE_SETREGS, 0, &registers_); }

SignalSet Tracee::blocked_signals() const {
  SignalSet signals = 0;
  control(PTRACE_GETSIGMASK, sizeof signals, &signals);
  return signals;
}

void Tracee::block_signals(SignalSet signals) const {
  control(PTRACE_SETSIGMASK, sizeof signals, &signals);
}

siginfo_t Tracee::signal_info() const {
  siginfo_t info{};
  control(PTRACE_GETSIGINFO, 0, &info);
  return info;
}

void Tracee::set_signal_info(const siginfo_t& info) const { control(PTRACE_SETSIGINFO, 0, &info); }

std::size_t Tracee::read_some(Word address, void* into, std::size_t size) const {
  const iovec here{into, size};
  const iovec there = remote_range(address, size);
  const ssize_t got = size == 0 ? 0 : ::process_vm_readv(id_, &here, 1, &there, 1, 0);
  return got < 0 ? 0 : static_cast<std::size_t>(got);
}

void Tracee::read(Word address, void* into, std::size_t size) const {
  if (read_some(address, into, size) != size) throw CallError{EFAULT};
}

void Tracee::write(Word address, const void* from, std::size_t size) const {
  const iovec here{const_cast<void*>(from), size};
  const iovec there = remote_range(address, size);
  if (size > 0 && std::cmp_not_equal(::process_vm_writev(id_, &here, 1, &there, 1, 0), size))
    throw CallError{EFAULT};
}

std::string Tracee::text_at(Word address) const {
  constexpr std::size_t kUsualBytes = 256;
  for (const std::size_t room : {kUsualBytes, std::size_t{PATH_MAX}}) {
    std::string text(room, '\0');
    text.resize(read_some(address, text.data(), room));
    if (const std::size_t end = text.find('\0'); end != std::string::npos)
      return text.substr(0, end);
    if (text.size() < room) throw CallError{EFAULT};
  }
  throw CallError{ENAMETOOLONG};
}

void Tracee::begin_call() {
  static_cast<void>(load_registers());
  has_left_call_ = false;
}

Word Tracee::argument(int position) const {
  return registers_.*kArgumentRegisters.at(static_cast<std::size_t>(position));
}

std::int64_t Tracee::run_until_exit(user_regs_struct registers, Arguments changed, int stops) {
  for (const auto& [position, value] : changed)
    registers.*kArgumentRegisters.at(static_cast<std::size_t>(position)) = value;
  control(PTRACE_SETREGS, 0, &registers);
  while (stops > 0) {
    resume(0, PTRACE_SYSCALL);
    const Stop stop = await();
    if (stop.is_death()) throw_gone();
    if (stop.is_at_call()) --stops;
  }
  control(PTRACE_GETREGS, 0, &registers);
  return static_cast<std::int64_t>(registers.rax);
}

std::int64_t Tracee::run(long number, Arguments changed) {
  if (std::exchange(has_left_call_, true))
    return run_at(registers_.rip - kSyscallBytes, number, changed);
  user_regs_struct registers = registers_;
  registers.orig_rax = static_cast<Word>(number);
  return run_until_exit(registers, changed, 1);
}

// The way leads through user mode, where a handler would run if signals were not blocked.
std::int64_t Tracee::run_at(Word instruction, long number, Arguments changed) {
  const SignalSet blocked = blocked_signals();
  block_signals(~SignalSet{0});
  user_regs_struct registers = registers_;
  registers.rip = instruction;
  registers.rax = static_cast<Word>(number);
  registers.orig_rax = kNoCall;
  const std::int64_t result = run_until_exit(registers, changed, 2);
  block_signals(blocked);
  return result;
}

// Behind the call its number stays, by which the kernel restarts it after a signal.
void Tracee::set_result(std::int64_t result) {
  user_regs_struct registers = registers_;
  registers.rax = static_cast<Word>(result);
  if (!std::exchange(has_left_call_, false)) registers.orig_rax = kNoCall;
  control(PTRACE_SETREGS, 0, &registers);
}

void Tracee::repeat_call() {
  user_regs_struct registers = registers_;
  registers.rip -= kSyscallBytes;
  registers.rax = std::exchange(registers.orig_rax, kNoCall);
  has_left_call_ = false;
  control(PTRACE_SETREGS, 0, &registers);
}

}  // namespace causalcheck::virtual_time
