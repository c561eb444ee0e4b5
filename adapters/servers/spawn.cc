#include "adapters/servers/spawn.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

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

}  // namespace

Result<pid_t> spawn(std::vector<std::string> words, const SpawnOptions& options) {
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
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  pid_t pid = 0;
  const int error = ::posix_spawn(&pid, arguments[0], &files, &how, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&how);
  if (error == 0) return pid;
  return Error(ErrorCode::kUnavailable, std::generic_category().message(error));
}

}  // namespace causalcheck
