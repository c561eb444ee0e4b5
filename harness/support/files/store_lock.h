#pragma once

#include <chrono>
#include <functional>

namespace causalcheck {

/// Makes the jobs and tests of one machine take turns on shared disposable stores, because one
/// run's `clear` would spoil another's. Nobody knows which of them reach the same store, so all use
/// one lock, on the temporary directory. It leaves no file, and ends with its process.
class StoreLock {
 public:
  enum class Mode { kProbe, kRun };  // probes exclude only runs

  /// Goes on without the lock after `patience`, since its holder may stand at a breakpoint, or if
  /// the file system has no locks. `keep_waiting` is asked every few milliseconds.
  StoreLock(Mode mode, std::chrono::seconds patience,
            const std::function<bool()>& keep_waiting = {});
  ~StoreLock();
  StoreLock(const StoreLock&) = delete;
  StoreLock& operator=(const StoreLock&) = delete;

 private:
  int directory_ = -1;
};

}  // namespace causalcheck
