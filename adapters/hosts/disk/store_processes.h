#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "adapters/hosts/disk/file_call.h"
#include "harness/support/files/file_descriptor.h"
#include "harness/support/result.h"

namespace causalcheck {

/// Whether the processes that have the path `folder` in their environment hold no socket, and no
/// file outside of it for writing, beside their standard streams. False if there is no such
/// process.
[[nodiscard]] bool keep_to_folder(const std::string& folder);

/// The processes that use a folder, and their signal handlers. Not thread-safe.
class StoreProcesses {
 public:
  /// `thread` uses the folder.
  void remember(pid_t thread);
  /// Remembers processes that have made no watched call, but have a file of `folder` open. To spare
  /// a user's own programs, they need its path in their environment, or a remembered parent.
  void search(const std::string& folder);
  [[nodiscard]] std::vector<pid_t> ids() const;
  /// Kills them, and waits until their locks are free. Errors: kUnavailable.
  [[nodiscard]] Result<void> end();

  /// Notes the handler that this call of sigaction installs.
  void note_handler(const FileCall& call);
  /// Whether one of them handles a signal without SA_RESTART, so that a call can fail with EINTR.
  [[nodiscard]] bool can_be_interrupted() const;
  /// Whether such a handler would run in one of them as soon as it got SIGCONT.
  [[nodiscard]] bool would_be_interrupted() const;
  /// Whether all those with such a handler exit. It waits up to `limit` for each.
  [[nodiscard]] bool await_exit_of_interruptible(std::chrono::milliseconds limit) const;

 private:
  using Signals = std::uint64_t;  // signal N is bit N - 1, as in /proc

  std::set<pid_t> threads_{};
  std::map<pid_t, FileDescriptor> processes_{};  // their pidfds
  std::map<pid_t, Signals> interrupting_{};      // by process
  Signals inheritable_ = 0;                      // what has been interrupting in any process
};

}  // namespace causalcheck
