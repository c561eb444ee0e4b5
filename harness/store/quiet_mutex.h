#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>

// A store under the thread sanitizer may link a build of this library whose atomics it cannot see.
extern "C" {
[[gnu::weak]] void causalcheck_tsan_acquire(void* object) __asm__("__tsan_acquire");
[[gnu::weak]] void causalcheck_tsan_release(void* object) __asm__("__tsan_release");
}

namespace causalcheck {

/// A mutex that calls the C library only when it is contended (a benaphore). Where threads take
/// turns, the harness's own bookkeeping therefore adds no scheduling points.
class QuietMutex {
 public:
  void lock() {
    if (contenders_.fetch_add(1) != 0) {
      std::unique_lock held(mutex_);
      handed_over_.wait(held, [this] { return is_handed_over_; });
      is_handed_over_ = false;
    }
    if (&causalcheck_tsan_acquire != nullptr) causalcheck_tsan_acquire(this);
  }

  void unlock() {
    if (&causalcheck_tsan_release != nullptr) causalcheck_tsan_release(this);
    if (contenders_.fetch_sub(1) == 1) return;
    const std::lock_guard held(mutex_);
    is_handed_over_ = true;
    handed_over_.notify_one();
  }

 private:
  std::atomic<int> contenders_{0};  // the holder and the waiters
  std::mutex mutex_{};
  std::condition_variable handed_over_{};
  bool is_handed_over_ = false;
};

}  // namespace causalcheck
