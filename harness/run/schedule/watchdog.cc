#include "harness/run/schedule/watchdog.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "harness/run/schedule/stuck_run.h"

namespace causalcheck {

namespace {

std::chrono::milliseconds interval_for(std::chrono::milliseconds limit) {
  using std::chrono::milliseconds;
  return std::clamp(limit / 8, milliseconds(1), milliseconds(1000));
}

}  // namespace

WatchList::WatchList(std::chrono::milliseconds limit, std::chrono::milliseconds interval)
    : limit_(limit), interval_(interval) {}

std::optional<std::string> WatchList::look(Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  const Clock::duration passed =
      std::min(now - looked_at_.value_or(now), Clock::duration(2 * interval_));
  looked_at_ = now;
  for (Seen& seen : seen_) {
    const std::uint64_t run = seen.watch->run_.load(std::memory_order_acquire);
    const std::uint64_t progress = seen.watch->progress_ ? seen.watch->progress_() : 0;
    if (run != seen.run || run % 2 == 0 || progress != seen.progress) {
      seen.run = run;
      seen.progress = progress;
      seen.age = Clock::duration::zero();
      continue;
    }
    seen.age += passed;
    if (seen.age <= limit_) continue;
    if (seen.watch->excused_ && seen.age <= limit_ + seen.watch->excused_()) continue;
    const auto limit_ms = std::chrono::duration_cast<std::chrono::milliseconds>(limit_).count();
    return fmt::format(
        "a run is stuck: no call has succeeded within {} ms of real time (see --stall-timeout)\n{}",
        limit_ms, seen.watch->describe_());
  }
  return std::nullopt;
}

Watch::Watch(WatchList& list, Describe describe, Excused excused, Progress progress)
    : list_(list),
      describe_(std::move(describe)),
      excused_(std::move(excused)),
      progress_(std::move(progress)) {
  const std::lock_guard lock(list_.mutex_);
  list_.seen_.push_back({this, 0, {}});
}

Watch::~Watch() {
  const std::lock_guard lock(list_.mutex_);
  std::erase_if(list_.seen_, [&](const WatchList::Seen& seen) { return seen.watch == this; });
}

Watchdog::Watchdog(std::chrono::milliseconds limit)
    : interval_(interval_for(limit)), list_(limit, interval_), thread_([this] { guard(); }) {}

Watchdog::~Watchdog() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void Watchdog::guard() {
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, interval_, [&] { return stopping_; })) {
    const std::optional<std::string> stuck = list_.look(WatchList::Clock::now());
    if (!stuck) continue;
    fmt::print(stderr, "causalcheck: {}\n", *stuck);
    std::fflush(stderr);
    if (void (*const hook)() = before_exit_of_stuck_run) hook();
    std::_Exit(kExitCode);
  }
}

}  // namespace causalcheck
