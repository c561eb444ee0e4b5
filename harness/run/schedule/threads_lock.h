#pragma once

#include <mutex>

#include "harness/backend.h"

namespace causalcheck {

/// The lock of a store that threads share. Fibers of one thread never meet inside of it, and take
/// none.
class ThreadsLock {
 public:
  explicit ThreadsLock(Execution execution) : threads_(execution == Execution::kThreads) {}

  [[nodiscard]] std::unique_lock<std::mutex> take() {
    std::unique_lock<std::mutex> lock(mutex_, std::defer_lock);
    if (threads_) lock.lock();
    return lock;
  }

 private:
  const bool threads_;
  std::mutex mutex_{};
};

}  // namespace causalcheck
