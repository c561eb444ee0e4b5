#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace causalcheck {

/// Notices that the whole process stood still: it was stopped by a signal or a debugger, or its
/// container was frozen. Deadlines that passed meanwhile say nothing about a store.
///
/// Has a thread that wakes ten times a second; a longer gap between two wake-ups is a suspension.
class SuspensionDetector {
 public:
  /// Less than the second by which a call may miss its deadline.
  static constexpr std::chrono::milliseconds kShortestGap{800};

  SuspensionDetector();
  ~SuspensionDetector();
  SuspensionDetector(const SuspensionDetector&) = delete;
  SuspensionDetector& operator=(const SuspensionDetector&) = delete;

  /// How many there were until now. From any thread.
  [[nodiscard]] std::uint64_t count();

  /// Calls `attempt` until a call meets no suspension, or `discard` finds no harm in one and
  /// returns false. Returns the reason if it gives up.
  [[nodiscard]] std::optional<std::string> repeat_if_suspended(
      const std::function<void()>& attempt, const std::function<bool()>& discard);

 private:
  using Clock = std::chrono::steady_clock;
  void look();

  std::mutex mutex_{};
  std::condition_variable wake_{};
  Clock::time_point looked_at_ = Clock::now();
  std::uint64_t count_ = 0;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace causalcheck
