#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/support/servers/spawn.h"
#include "harness/support/result.h"

namespace causalcheck {

// The interface to Boost.Process, whose headers are slow to compile.

/// A program that `spawn` started and Boost.Process then took over. Boost's own launcher would
/// fork, which copies our page tables at every restart of a store.
///
/// The destructor leaves the process alone, so wait for it or terminate it first. Not thread-safe.
class ChildProcess {
 public:
  /// Errors: kUnavailable, with the system's reason.
  [[nodiscard]] static Result<std::unique_ptr<ChildProcess>> start(std::vector<std::string> words,
                                                                   const SpawnOptions& options);
  ~ChildProcess();

  [[nodiscard]] pid_t id() const;
  void wait();
  /// Returns whether it has ended. Checks once even if the deadline has passed.
  bool wait_until(std::chrono::steady_clock::time_point deadline);
  /// Sends SIGKILL and waits.
  void terminate();

  /// After a successful wait: the exit code, unless a signal ended it, and that signal or 0.
  [[nodiscard]] std::optional<int> exit_code() const;
  [[nodiscard]] int signal() const;

 private:
  struct Handle;
  explicit ChildProcess(pid_t pid);

  std::unique_ptr<Handle> handle_;
  std::optional<int> status_{};  // once set, the pid may be another process's
};

/// The entries of $PATH that are not empty.
[[nodiscard]] std::vector<std::string> folders_of_path();

/// The first executable file of this name in `folders`.
[[nodiscard]] std::optional<std::filesystem::path> find_executable(
    std::string_view name, std::span<const std::string> folders);

}  // namespace causalcheck
