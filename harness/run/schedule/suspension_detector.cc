#include "harness/run/schedule/suspension_detector.h"

#include <fmt/format.h>

#include <utility>

namespace causalcheck {

SuspensionDetector::SuspensionDetector()
    : thread_([this] {
        constexpr std::chrono::milliseconds kInterval{100};
        std::unique_lock lock(mutex_);
        while (!wake_.wait_for(lock, kInterval, [this] { return stopping_; })) look();
      }) {}

SuspensionDetector::~SuspensionDetector() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

std::uint64_t SuspensionDetector::count() {
  const std::lock_guard lock(mutex_);
  look();  // the caller may be the first to wake up
  return count_;
}

std::optional<std::string> SuspensionDetector::repeat_if_suspended(
    const std::function<void()>& attempt, const std::function<bool()>& discard) {
  constexpr std::uint32_t kTries = 10;
  for (std::uint32_t tries = 0; tries < kTries; ++tries) {
    const std::uint64_t before = count();
    attempt();
    if (count() == before || !discard()) return std::nullopt;
  }
  return fmt::format("this process was suspended or starved in each of {} tries", kTries);
}

void SuspensionDetector::look() {
  const Clock::time_point now = Clock::now();
  if (now - std::exchange(looked_at_, now) >= kShortestGap) ++count_;
}

}  // namespace causalcheck
