#include "adapters/support/servers/spawn.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "harness/campaign/replay/debugging.h"

namespace causalcheck {
namespace {

void close_other_descriptors(posix_spawn_file_actions_t& files) {
#if defined(__GLIBC__) && __GLIBC__ * 100 + __GLIBC_MINOR__ >= 234
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
#else
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored)) {
    const int descriptor = std::stoi(entry.path().filename());
    if (descriptor > STDERR_FILENO) ::posix_spawn_file_actions_addclose(&files, descriptor);
  }
#endif
}

// During the vfork of posix_spawn, gdb holds all our threads. The child of a watched folder would
// wait for one of them in its first sigaction. A program that cannot be started exits with 127.
Result<pid_t> fork_into_group(char* const* arguments, const SpawnOptions& options, pid_t group) {
  constexpr int kNotStarted = 127;
  constexpr long kCloseRange = 436;  // of Linux 5.9; before that, close-on-exec has to do
  const pid_t pid = ::fork();
  if (pid < 0) return Error(ErrorCode::kUnavailable, std::generic_category().message(errno));
  ::setpgid(pid, group);  // in both processes, since either may go on first
  if (pid > 0) return pid;
  int stream = 0;
  for (const int wanted : {options.input, options.output, options.errors}) {
    const int from = wanted == kNullDevice ? ::open("/dev/null", O_RDWR | O_CLOEXEC) : wanted;
    if (wanted != kSameAsOurs && ::dup2(from, stream) < 0) ::_exit(kNotStarted);
    ++stream;
  }
  if (options.closes_others) ::syscall(kCloseRange, stream, ~0U, 0);
  ::execv(arguments[0], arguments);
  ::_exit(kNotStarted);
}

}  // namespace

Result<pid_t> spawn(std::vector<std::string> words, const SpawnOptions& options) {
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  static const bool kIsDebugged = has_tracer();
  if (kIsDebugged && options.group && !options.own_session) {
    return fork_into_group(arguments.data(), options, *options.group);
  }
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  int stream = 0;
  for (const int wanted : {options.input, options.output, options.errors}) {
    if (wanted == kNullDevice) {
      ::posix_spawn_file_actions_addopen(&files, stream, "/dev/null", O_RDWR, 0);
    } else if (wanted != kSameAsOurs) {
      ::posix_spawn_file_actions_adddup2(&files, wanted, stream);
    }
    ++stream;
  }
  if (options.closes_others) close_other_descriptors(files);
  posix_spawnattr_t how;
  ::posix_spawnattr_init(&how);
  if (options.own_session) {
    sigset_t signals;
    ::posix_spawnattr_setflags(&how,
                               POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    ::sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&how, &signals);
    ::sigfillset(&signals);
    ::posix_spawnattr_setsigdefault(&how, &signals);
  } else if (options.group) {
    ::posix_spawnattr_setflags(&how, POSIX_SPAWN_SETPGROUP);
    ::posix_spawnattr_setpgroup(&how, *options.group);
  }
  pid_t pid = 0;
  const int error = ::posix_spawn(&pid, arguments[0], &files, &how, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&how);
  if (error == 0) return pid;
  return Error(ErrorCode::kUnavailable, std::generic_category().message(error));
}

}  // namespace causalcheck
