#pragma once

#include <chrono>
#include <cstdint>
#include <limits>

#include "harness/shrink/shrink.h"

// When shrinking ends.
//
// A time that the user has set is a plain limit. Otherwise the budget is patience: it starts again
// with each gain, and is spent only once its time has passed and its runs have been made. So
// a busy machine tries the same candidates as an idle one, and only takes longer.

namespace causalcheck {

/// Makes `options.time` such a patience.
void follow_gains(ShrinkOptions& options);

/// The default budget of a cluster, one of whose runs may take 20 seconds.
void allow_for_long_faults(ShrinkOptions& options);

class ShrinkBudget {
 public:
  using Clock = std::chrono::steady_clock;
  struct Mark {
    Clock::time_point time = Clock::now();
    std::uint64_t runs = 0;
  };

  /// `options` outlive this object.
  explicit ShrinkBudget(const ShrinkOptions& options) : options_(options) {}

  void count_run() { ++runs_; }
  /// Of the best plan. A twentieth less than at the last gain is a gain.
  void note_size(std::uint64_t size);
  void note_gain();

  [[nodiscard]] Mark now() const { return {.runs = runs_}; }
  [[nodiscard]] std::chrono::nanoseconds elapsed() const { return Clock::now() - began_; }
  /// The share of the budget that so much time and so many runs take.
  [[nodiscard]] double share_of(std::chrono::nanoseconds time, std::uint64_t runs) const;
  [[nodiscard]] double used_since(const Mark& mark) const {
    return share_of(Clock::now() - mark.time, runs_ - mark.runs);
  }
  [[nodiscard]] double used() const { return used_since(renewed_); }
  /// The same by the clock alone.
  [[nodiscard]] double time_used_since(const Mark& mark) const {
    return share_of(Clock::now() - mark.time, std::numeric_limits<std::uint64_t>::max());
  }
  [[nodiscard]] double time_used() const { return time_used_since(renewed_); }
  [[nodiscard]] bool is_spent() const {
    return used() >= 1 || (options_.time_max && elapsed() >= *options_.time_max);
  }

 private:
  const ShrinkOptions& options_;
  const Clock::time_point began_ = Clock::now();
  Mark renewed_{began_};
  std::uint64_t runs_ = 0;
  std::uint64_t size_at_gain_ = std::numeric_limits<std::uint64_t>::max();
};

}  // namespace causalcheck
