#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>

#include "adapters/hosts/disk/watched_folder.h"
#include "tests/scratch_folder.h"

// For a child process, which reports through its exit code.
#define MUST(condition) must((condition), #condition)

namespace causalcheck {

using FileCalls = std::function<void()>;

void must(bool holds, const char* condition);
/// Starts a process that makes `calls` in the directory `folder`.
[[nodiscard]] pid_t start_child(const std::string& folder, const FileCalls& calls);
/// Waits for its end. Returns whether it exited with code 0.
[[nodiscard]] bool child_succeeds(pid_t child);
/// The names and contents in `folder`. A long run of one byte is abbreviated, and a zero byte is
/// "_": "a=new b=x*512_*3584 dir/ pipe|".
[[nodiscard]] std::string folder_text(const std::string& folder);

/// A watched folder in which child processes make file calls.
class WatchedChildren {
 public:
  WatchedChildren();

  [[nodiscard]] WatchedFolder& folder() { return *folder_; }
  [[nodiscard]] pid_t start(const FileCalls& calls);
  /// Makes `calls` in an empty folder, cuts the power, and returns the text of what is left.
  [[nodiscard]] std::string outcome(const FileCalls& calls, const PowerCut& cut);

 private:
  ScratchFolder scratch_{};
  std::unique_ptr<WatchedFolder> folder_;
};

}  // namespace causalcheck
