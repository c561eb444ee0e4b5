#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace causalcheck {

/// The calls of a Session whose duration is measured, where the clock is real.
enum class TimedCall : std::uint8_t { kCommit, kPoll, kReceive };
inline constexpr std::size_t kTimedCallCount = 3;

/// "commit"
[[nodiscard]] std::string_view to_string(TimedCall call);

/// How long calls took: how many of them fell into each bucket. Buckets are the same everywhere:
/// the first holds what took less than 1.024 us, and each power of two from there on has four, all
/// as wide, so that a bucket's end is at most a quarter above its beginning.
class LatencyHistogram {
 public:
  void add(std::chrono::nanoseconds took);
  void merge(const LatencyHistogram& other);

  [[nodiscard]] std::uint64_t calls() const;
  /// The bucket of the fastest call that `share` (0 to 1) of all calls were no slower than.
  /// REQUIRES: there are calls.
  [[nodiscard]] std::size_t bucket_at(double share) const;
  /// The end of that bucket, so exact up to its width; 0 without calls.
  [[nodiscard]] std::chrono::nanoseconds quantile(double share) const;
  /// Calls by bucket, up to the last one that holds any.
  [[nodiscard]] const std::vector<std::uint64_t>& buckets() const { return buckets_; }
  /// REQUIRES: they are those of a histogram.
  void set_buckets(std::vector<std::uint64_t> buckets) { buckets_.swap(buckets); }
  /// What a bucket holds is shorter than this.
  [[nodiscard]] static std::chrono::nanoseconds end_of(std::size_t bucket);

  bool operator==(const LatencyHistogram&) const = default;

 private:
  std::vector<std::uint64_t> buckets_{};  // the last one is not 0
};

/// Calls that ended in errors, and what the first of these said.
struct CallErrors {
  std::uint64_t calls = 0;
  std::string first{};

  void merge(const CallErrors& other);
  bool operator==(const CallErrors&) const = default;
};

/// How the calls of one kind fared: how long they took, and what went wrong while no fault was
/// armed.
struct CallTally : LatencyHistogram {
  CallErrors failed{};   // outcome fail
  CallErrors unknown{};  // outcome info

  void merge(const CallTally& other);
  bool operator==(const CallTally&) const = default;
};

/// By TimedCall.
using Latencies = std::array<CallTally, kTimedCallCount>;

}  // namespace causalcheck
