#pragma once

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace causalcheck::virtual_time {

using Nanos = std::int64_t;
inline constexpr Nanos kMicrosecond = 1000;
inline constexpr Nanos kMillisecond = 1000 * kMicrosecond;
inline constexpr Nanos kSecond = 1000 * kMillisecond;
inline constexpr Nanos kForEver = INT64_MAX / 2;

/// 1 January 2030. It lies ahead, so that no file of the machine comes from the future, and no
/// certificate is too new.
inline constexpr Nanos kFirstWallTime = 1'893'456'000 * kSecond;
inline constexpr Nanos kFirstUptime = 1000 * kSecond;

enum class ClockKind : std::uint8_t { kMonotonic, kWall, kProcessor };

/// None if Linux has no clock of that id.
constexpr std::optional<ClockKind> kind_of_clock(int id) {
  switch (id) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
    case CLOCK_REALTIME_ALARM:
    case CLOCK_TAI:
      return ClockKind::kWall;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_BOOTTIME:
    case CLOCK_BOOTTIME_ALARM:
      return ClockKind::kMonotonic;
    default:
      // Negative ids name the processor time of a thread or process.
      return id <= CLOCK_THREAD_CPUTIME_ID ? std::optional(ClockKind::kProcessor) : std::nullopt;
  }
}

constexpr timespec to_timespec(Nanos time) { return {time / kSecond, time % kSecond}; }

/// A moment by a clock of some host. It moves when that clock jumps or drifts.
struct Deadline {
  ClockKind clock = ClockKind::kMonotonic;
  Nanos reading = 0;
};

/// The clocks of one host. `now` is always the true time since the start of the simulation.
class HostClock {
 public:
  static constexpr Nanos kTrueSpeed = 1000;

  [[nodiscard]] Nanos read(ClockKind kind, Nanos now) const {
    // Every program seems to use a hundredth of a processor.
    if (kind == ClockKind::kProcessor) return now / kIdleness;
    return offset_of(kind) + reading_then_ + scaled(now - then_);
  }

  /// The true time at which `deadline` is reached, as the clock goes now.
  [[nodiscard]] Nanos time_of(const Deadline& deadline) const {
    constexpr Nanos kHorizon = 30 * 86'400 * kSecond;  // keeps the products below in range
    if (deadline.clock == ClockKind::kProcessor)
      return deadline.reading > kHorizon ? kForEver : deadline.reading * kIdleness;
    const Nanos ahead = deadline.reading - offset_of(deadline.clock) - reading_then_;
    if (ahead > kHorizon) return kForEver;
    return then_ + (std::max<Nanos>(ahead, 0) * kTrueSpeed + speed_ - 1) / speed_;
  }

  /// What this clock makes of `span`.
  [[nodiscard]] Nanos scaled(Nanos span) const { return span * speed_ / kTrueSpeed; }
  [[nodiscard]] Nanos offset_of(ClockKind kind) const {
    return kind == ClockKind::kWall ? wall_offset_ : 0;
  }

  void jump(Nanos by) { wall_offset_ += by; }
  void set_speed(Nanos now, Nanos speed) {
    reading_then_ = read(ClockKind::kMonotonic, now);
    then_ = now;
    speed_ = speed;
  }
  /// The wall clock is set right. The monotonic one cannot be.
  void mend(Nanos now) {
    set_speed(now, kTrueSpeed);
    wall_offset_ = kFirstWallTime + now - reading_then_;
  }

 private:
  static constexpr Nanos kIdleness = 100;

  Nanos then_ = 0;  // when the speed last changed
  Nanos reading_then_ = kFirstUptime;
  Nanos speed_ = kTrueSpeed;
  Nanos wall_offset_ = kFirstWallTime - kFirstUptime;
};

/// The true time, and what is to happen later. Events of one time keep their order.
class Timeline {
 public:
  [[nodiscard]] Nanos now() const { return now_; }
  void advance(Nanos span) { now_ += span; }
  void at(Nanos time, std::function<void()> event) { events_.emplace(time, std::move(event)); }
  [[nodiscard]] Nanos next_event() const {
    return events_.empty() ? kForEver : events_.begin()->first;
  }
  void run_due_events() {
    while (next_event() <= now_) events_.extract(events_.begin()).mapped()();
  }

 private:
  Nanos now_ = 0;
  std::multimap<Nanos, std::function<void()>> events_{};
};

}  // namespace causalcheck::virtual_time
