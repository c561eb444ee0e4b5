#include "adapters/hosts/disk/store_processes.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <filesystem>
#include <initializer_list>
#include <system_error>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/traced_thread.h"

namespace causalcheck {
namespace {

constexpr std::chrono::seconds kKillWait{30};

std::uint64_t bit_of_signal(int signal) {
  return std::uint64_t{1} << static_cast<unsigned>(signal - 1);
}

bool await_process_exit(const FileDescriptor& process, std::chrono::milliseconds limit) {
  pollfd exit{process.get(), POLLIN, 0};
  int ready = 0;
  do {
    ready = ::poll(&exit, 1, static_cast<int>(limit.count()));
  } while (ready < 0 && errno == EINTR);
  return ready > 0;
}

/// Whether a healthy process can receive `signal` during a file call. The others end it, or are
/// raised by the thread's own instruction or call.
bool can_interrupt(int signal) {
  constexpr int kSignalMax = 64;
  const std::initializer_list<int> others{SIGINT, SIGTERM, SIGQUIT, SIGABRT, SIGSEGV, SIGBUS,
                                          SIGFPE, SIGILL,  SIGTRAP, SIGSYS,  SIGPIPE, SIGXFSZ};
  return signal >= 1 && signal <= kSignalMax && std::ranges::count(others, signal) == 0;
}

std::vector<pid_t> all_processes() {
  std::vector<pid_t> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    pid_t id = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), id).ec != std::errc()) continue;
    all.push_back(id);
  }
  return all;
}

bool is_told_of(const std::string& folder, pid_t process) {
  return TracedThread(process).environment().contains(folder);
}

std::string target_of(const std::string& link) {
  std::error_code gone;
  return std::filesystem::read_symlink(link, gone);
}

}  // namespace

bool keep_to_folder(const std::string& folder) {
  std::error_code error;
  const std::string inside = std::filesystem::canonical(folder, error).string() + '/';
  std::vector<pid_t> processes = all_processes();
  std::erase_if(processes, [&folder](pid_t id) { return !is_told_of(folder, id); });
  for (const pid_t id : processes) {
    const TracedThread process(id);
    for (const int file : process.descriptors()) {
      const std::string target = target_of(process.path_of(file));
      if (file <= STDERR_FILENO || target.starts_with(inside)) continue;
      const auto open = process.open_file(file);
      const bool is_written = open && (open->flags & O_ACCMODE) != O_RDONLY &&
                              std::filesystem::is_regular_file(target, error);
      if (is_written || target.starts_with("socket:")) return false;
    }
  }
  return !processes.empty();
}

void StoreProcesses::remember(pid_t thread) {
  if (!threads_.insert(thread).second) return;
  const std::optional<TracedThread::Process> process = TracedThread(thread).process();
  if (!process || process->id == ::getpid() || processes_.contains(process->id)) return;
  FileDescriptor handle(static_cast<int>(::syscall(SYS_pidfd_open, process->id, 0)));
  if (!handle.is_open()) return;
  processes_.emplace(process->id, std::move(handle));
  // Handlers are inherited by fork and reset by exec, and neither call is watched.
  interrupting_.try_emplace(process->id, inheritable_).first->second &= process->caught_signals;
}

void StoreProcesses::search(const std::string& folder) {
  std::error_code error;
  const std::string inside = std::filesystem::canonical(folder, error).string() + '/';
  for (const pid_t id : all_processes()) {
    const TracedThread process(id);
    const auto is_inside = [&](int file) {
      return (target_of(process.path_of(file)) + '/').starts_with(inside);
    };
    const auto about = processes_.empty() ? std::nullopt : process.process();
    const bool is_ours = (about && processes_.contains(about->parent)) || is_told_of(folder, id);
    if (is_ours && std::ranges::any_of(process.descriptors(), is_inside)) remember(id);
  }
}

std::vector<pid_t> StoreProcesses::ids() const {
  std::vector<pid_t> all;
  all.reserve(processes_.size());
  for (const auto& [id, handle] : processes_) all.push_back(id);
  return all;
}

Result<void> StoreProcesses::end() {
  for (const auto& [id, process] : processes_) {
    ::syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
  }
  for (const auto& [id, process] : processes_) {
    if (await_process_exit(process, kKillWait)) continue;
    return Error(ErrorCode::kUnavailable, fmt::format("process {} outlives SIGKILL", id));
  }
  *this = {};
  return {};
}

void StoreProcesses::note_handler(const FileCall& call) {
  if (!can_interrupt(call.signal)) return;
  const Signals bit = bit_of_signal(call.signal);
  const TracedThread thread(call.thread);
  const bool interrupts = thread.is_interrupting_handler(call.address);
  if (!interrupts && (inheritable_ & bit) == 0) return;
  const std::optional<TracedThread::Process> process = thread.process();
  if (!process) return;
  Signals& signals =
      interrupting_.try_emplace(process->id, inheritable_ & process->caught_signals).first->second;
  signals = interrupts ? signals | bit : signals & ~bit;
  inheritable_ |= signals;
}

bool StoreProcesses::can_be_interrupted() const {
  return std::ranges::any_of(interrupting_, [this](const auto& one) {
    return one.second != 0 && processes_.contains(one.first);
  });
}

bool StoreProcesses::would_be_interrupted() const {
  return std::ranges::any_of(threads_, [this](pid_t thread) {
    const std::optional<TracedThread::Process> process = TracedThread(thread).process();
    const auto signals = process ? interrupting_.find(process->id) : interrupting_.end();
    return signals != interrupting_.end() &&
           (signals->second & (process->pending_signals | bit_of_signal(SIGCONT))) != 0;
  });
}

bool StoreProcesses::await_exit_of_interruptible(std::chrono::milliseconds limit) const {
  return std::ranges::all_of(interrupting_, [&](const auto& one) {
    const auto process = processes_.find(one.first);
    return one.second == 0 || process == processes_.end() ||
           await_process_exit(process->second, limit);
  });
}

}  // namespace causalcheck
