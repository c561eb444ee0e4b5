#include "harness/shrink/budget.h"

#include <algorithm>

namespace causalcheck {

void follow_gains(ShrinkOptions& options) {
  // More than the longest row of passes that may gain nothing before a later one does.
  constexpr std::uint32_t kRunsWithoutGain = 600;
  options.candidates_least = kRunsWithoutGain;
  options.time_max = std::chrono::minutes(5);
}

void allow_for_long_faults(ShrinkOptions& options) {
  options.time = std::chrono::minutes(1);
  options.candidates_least = 8;
  options.overtime = std::chrono::minutes(2);
}

void ShrinkBudget::note_size(std::uint64_t size) {
  constexpr std::uint64_t kPartOfAGain = 20;
  if (size >= size_at_gain_ - size_at_gain_ / kPartOfAGain) return;
  size_at_gain_ = size;
  note_gain();
}

void ShrinkBudget::note_gain() {
  if (options_.time_max) renewed_ = now();
}

double ShrinkBudget::share_of(std::chrono::nanoseconds time, std::uint64_t runs) const {
  using Seconds = std::chrono::duration<double>;
  const Seconds allowed = options_.time;
  const double by_clock = allowed > Seconds::zero() ? time / allowed : 1;
  if (options_.candidates_least == 0) return by_clock;
  const double by_work = static_cast<double>(runs) / options_.candidates_least;
  return std::max(std::min(by_clock, by_work), time / (allowed + options_.overtime));
}

}  // namespace causalcheck
