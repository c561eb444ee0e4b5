#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck::s3 {

/// Tells whether a process and its descendants are blocked.
class ThreadWatch {
 public:
  explicit ThreadWatch(pid_t root) : root_(root), processes_{root} {}

  /// Looks for descendants, which is slow. Returns whether they have changed.
  bool find_processes();
  /// Parents come before their children.
  [[nodiscard]] const std::vector<pid_t>& processes() const { return processes_; }
  /// Whether all their threads sleep, and none has run while they were looked at.
  [[nodiscard]] bool all_sleep();

 private:
  [[nodiscard]] std::int64_t processor_time() const;
  [[nodiscard]] bool sleeps(pid_t process, pid_t thread);

  const pid_t root_;
  std::vector<pid_t> processes_;
  std::map<pid_t, FileDescriptor> states_{};               // by thread: its file in /proc
  std::optional<std::pair<pid_t, pid_t>> last_running_{};  // a process and its thread; asked first
};

}  // namespace causalcheck::s3
