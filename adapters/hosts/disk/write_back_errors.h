#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/file_call.h"

namespace causalcheck {

/// Who has yet to hear that a write-back has failed.
///
/// Linux reports it once to each open file description that the file had then, at its next sync,
/// and once to each one that calls syncfs. Holding a description would keep its locks after the
/// store has closed it. So the description itself gets a mark, which follows it through dup and
/// fork: F_SETSIG with SIGIO, the signal that it sends by default. Not thread-safe.
class WriteBackErrors {
 public:
  /// The `sync` of `file` fails with the error `number`. Calls `drop` if all other descriptions of
  /// the file in `processes` can be marked, and marks them if that returns true. Returns the same.
  [[nodiscard]] bool fail(const FileCall& sync, const struct stat& file, int number,
                          const std::vector<pid_t>& processes, const std::function<bool()>& drop);
  /// The error that `sync` has to report, or 0. It does so once.
  [[nodiscard]] int take(const FileCall& sync);

 private:
  int number_ = 0;  // of the last error
  /// The processes and descriptors whose syncfs has reported it. They may be of any file.
  std::set<std::pair<pid_t, int>> told_by_syncfs_{};
};

}  // namespace causalcheck
