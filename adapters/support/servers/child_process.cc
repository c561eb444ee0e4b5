#include "adapters/support/servers/child_process.h"

#include <boost/version.hpp>
// Until 1.86 Boost.Process is header-only, and then needs no Boost.Filesystem.
#if BOOST_VERSION < 108600
#define BOOST_PROCESS_USE_STD_FS
// In that mode it uses these without including them.
#include <boost/optional.hpp>
#include <boost/type_traits.hpp>
#endif

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// Without this number, which old system headers lack, Boost.Process would install a handler of
// SIGCHLD that interrupts other system calls.
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/process/v2/environment.hpp>
#include <boost/process/v2/exit_code.hpp>
#include <boost/process/v2/process_handle.hpp>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

namespace causalcheck {
namespace {

namespace bp = boost::process::v2;
using ProcessExecutor = boost::asio::io_context::executor_type;

/// All waits are synchronous, so nobody runs this context. It outlives static objects.
ProcessExecutor process_executor() {
  static auto* const kContext = new boost::asio::io_context();
  return kContext->get_executor();
}

/// A descriptor that becomes readable when the process ends. Linux before 5.3 and some sandboxes
/// have no pidfd; there it is one that never does.
int open_end_notice(pid_t pid) {
  int descriptor = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
  if (descriptor < 0) descriptor = ::eventfd(0, EFD_CLOEXEC);
  if (descriptor < 0) throw boost::system::system_error(errno, boost::system::system_category());
  return descriptor;
}

}  // namespace

// Not a bp::process, whose destructor in 1.81 waits for the pid again after it may have been
// reused.
struct ChildProcess::Handle {
  explicit Handle(pid_t pid)
      : end_notice(open_end_notice(pid)), process(process_executor(), pid, end_notice) {}
  int end_notice;  // `process` owns it
  bp::basic_process_handle<ProcessExecutor> process;
};

ChildProcess::ChildProcess(pid_t pid) : handle_(std::make_unique<Handle>(pid)) {}

ChildProcess::~ChildProcess() = default;

Result<std::unique_ptr<ChildProcess>> ChildProcess::start(std::vector<std::string> words,
                                                          const SpawnOptions& options) {
  const Result<pid_t> pid = spawn(std::move(words), options);
  if (pid.has_error()) return pid.error();
  try {
    return std::unique_ptr<ChildProcess>(new ChildProcess(*pid));
  } catch (const boost::system::system_error& error) {  // out of descriptors
    ::kill(*pid, SIGKILL);
    ::waitpid(*pid, nullptr, 0);
    return Error(ErrorCode::kUnavailable, error.code().message());
  }
}

pid_t ChildProcess::id() const { return handle_->process.id(); }

// A wait fails only if the host program ignores SIGCHLD or reaps our children. The process has then
// ended, and its status counts as 0.
void ChildProcess::wait() {
  boost::system::error_code reaped_elsewhere;
  if (!status_) handle_->process.wait(status_.emplace(0), reaped_elsewhere);
}

bool ChildProcess::wait_until(std::chrono::steady_clock::time_point deadline) {
  constexpr int kCheckIntervalMs = 2;
  if (status_) return true;
  int status = 0;
  boost::system::error_code reaped_elsewhere;
  while (handle_->process.running(status, reaped_elsewhere)) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    pollfd end{handle_->end_notice, POLLIN, 0};
    ::poll(&end, 1, kCheckIntervalMs);
  }
  status_ = status;
  return true;
}

void ChildProcess::terminate() {
  if (status_) return;
  constexpr int kNotWaitedFor = -1;
  int status = kNotWaitedFor;
  boost::system::error_code reaped_elsewhere;
  handle_->process.terminate(status, reaped_elsewhere);
  if (status != kNotWaitedFor) status_ = status;  // newer versions of Boost also wait
  wait();
}

std::optional<int> ChildProcess::exit_code() const {
  if (!status_ || signal() != 0) return std::nullopt;
  return bp::evaluate_exit_code(*status_);
}

int ChildProcess::signal() const {
  return status_ && WIFSIGNALED(*status_) ? WTERMSIG(*status_) : 0;
}

std::vector<std::string> folders_of_path() {
  const char* const path = std::getenv("PATH");
  std::vector<std::string> folders;
  for (const auto folder : bp::environment::value_view(path == nullptr ? "" : path)) {
    if (!folder.empty()) folders.emplace_back(folder.begin(), folder.end());
  }
  return folders;
}

std::optional<std::filesystem::path> find_executable(std::string_view name,
                                                     std::span<const std::string> folders) {
  for (const std::string& folder : folders) {
    const std::string path = "PATH=" + folder;
    const std::array variables{bp::environment::key_value_pair_view(path.c_str())};
    const auto found = bp::environment::find_executable(std::string(name), variables);
    if (!found.empty()) return found.string();
  }
  return std::nullopt;
}

}  // namespace causalcheck
