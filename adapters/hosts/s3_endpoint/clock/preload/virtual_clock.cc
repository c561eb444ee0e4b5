#include "adapters/hosts/s3_endpoint/clock/preload/virtual_clock.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

namespace causalcheck::s3 {
namespace {

// No two readings are equal, even in microseconds, and a loop that waits for the clock ends.
constexpr std::int64_t kTimeOfReading = kMicrosecond;
// A wait beyond this, in the year 2200, is one without a limit.
constexpr std::int64_t kSecondsMax = 7'258'118'400;

std::atomic<ClockPage*> mapped{nullptr};

// The program may clear its environment before it reads a clock.
[[gnu::constructor]] void map_page() { page(); }

// TAI equals UTC, as on a machine that was not told of leap seconds.
bool is_wall(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ||
         clock == CLOCK_REALTIME_ALARM || clock == CLOCK_TAI;
}

bool is_monotonic(clockid_t clock) {
  return clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_RAW ||
         clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_BOOTTIME ||
         clock == CLOCK_BOOTTIME_ALARM;
}

std::atomic<std::int64_t>& counter_of(clockid_t clock) {
  ClockPage& clocks = *mapped;
  return is_wall(clock) ? clocks.wall : clocks.monotonic;
}

std::int64_t after(clockid_t clock, std::int64_t time) {
  return std::min(time, kSecondsMax * kSecond - counter_of(clock)) + counter_of(clock);
}

ClockPage::Sleeper& free_slot() {
  ClockPage& clocks = *mapped;
  const pid_t thread = ::gettid();
  std::uint32_t index = 0;
  for (std::int32_t none = 0; !clocks.sleepers[index].thread.compare_exchange_strong(none, thread);
       none = 0) {
    if (++index == clocks.sleepers.size()) index = 0;
  }
  for (std::uint32_t used = clocks.sleepers_used;
       used <= index && !clocks.sleepers_used.compare_exchange_weak(used, index + 1);) {
  }
  return clocks.sleepers[index];
}

}  // namespace

ClockPage* page() {
  if (mapped != nullptr) return mapped;
  const char* const path = std::getenv(kClockPageVariable);
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return nullptr;
  void* const memory =
      ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (memory == MAP_FAILED) return nullptr;
  struct sigaction action {};
  action.sa_handler = [](int) {};
  action.sa_flags = SA_RESTART | SA_ONSTACK;
  ::sigaction(signal_of_timers(), &action, nullptr);
  return mapped = static_cast<ClockPage*>(memory);
}

bool is_virtual(clockid_t clock) { return is_virtual() && (is_wall(clock) || is_monotonic(clock)); }

std::int64_t read_clock(clockid_t clock) { return counter_of(clock) += kTimeOfReading; }

std::int64_t left_until(clockid_t clock, const timespec& time) {
  return nanoseconds_of(time) - counter_of(clock);
}

std::int64_t nanoseconds_of(const timespec& time) {
  return std::clamp<std::int64_t>(time.tv_sec, 0, kSecondsMax) * kSecond + time.tv_nsec;
}

TimedWait::TimedWait(std::int64_t time)
    : deadline_(after(CLOCK_MONOTONIC, time)), wall_deadline_(after(CLOCK_REALTIME, time)) {
  if (time <= 0) return;
  sigset_t signals{};
  ::sigemptyset(&signals);
  ::sigaddset(&signals, signal_of_timers());
  ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  slot_ = &free_slot();
  slot_->limit = {kSecondsMax, 0};
  slot_->process = ::getpid();
  slot_->deadline = deadline_;
}

TimedWait::~TimedWait() {
  if (slot_ == nullptr) return;
  // Readings move the two clocks apart, but the whole time has to have passed on both.
  std::atomic<std::int64_t>& wall = counter_of(CLOCK_REALTIME);
  for (std::int64_t now = wall;
       is_over() && now < wall_deadline_ && !wall.compare_exchange_weak(now, wall_deadline_);) {
  }
  slot_->deadline = 0;
  slot_->thread = 0;
}

std::int64_t TimedWait::left() const {
  return std::max<std::int64_t>(deadline_ - counter_of(CLOCK_MONOTONIC), 0);
}

}  // namespace causalcheck::s3
