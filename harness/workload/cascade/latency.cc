#include "harness/workload/cascade/latency.h"

#include <algorithm>
#include <bit>
#include <cassert>
#include <cmath>
#include <numeric>

namespace causalcheck {
namespace {

constexpr int kFirstPower = 10;  // the first bucket ends at 2^10 ns
constexpr int kSplitPower = 2;   // and each power of two above has 2^2
constexpr std::size_t kSplits = std::size_t{1} << kSplitPower;

std::size_t bucket_of(std::chrono::nanoseconds took) {
  const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(took.count(), 0));
  const int power = static_cast<int>(std::bit_width(ns)) - 1;
  if (power < kFirstPower) return 0;
  const std::size_t part = (ns >> (power - kSplitPower)) % kSplits;
  return 1 + static_cast<std::size_t>(power - kFirstPower) * kSplits + part;
}

}  // namespace

std::string_view to_string(TimedCall call) {
  switch (call) {
    case TimedCall::kCommit:
      return "commit";
    case TimedCall::kPoll:
      return "poll";
    case TimedCall::kReceive:
      return "receive";
  }
  return "";
}

void LatencyHistogram::add(std::chrono::nanoseconds took) {
  const std::size_t bucket = bucket_of(took);
  if (bucket >= buckets_.size()) buckets_.resize(bucket + 1);
  ++buckets_[bucket];
}

void LatencyHistogram::merge(const LatencyHistogram& other) {
  if (buckets_.size() < other.buckets_.size()) buckets_.resize(other.buckets_.size());
  for (std::size_t i = 0; i < other.buckets_.size(); ++i) buckets_[i] += other.buckets_[i];
}

std::uint64_t LatencyHistogram::calls() const {
  return std::accumulate(buckets_.begin(), buckets_.end(), std::uint64_t{0});
}

std::size_t LatencyHistogram::bucket_at(double share) const {
  assert(!buckets_.empty());
  const double wanted = std::max(1.0, std::ceil(share * static_cast<double>(calls())));
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    seen += buckets_[i];
    if (static_cast<double>(seen) >= wanted) return i;
  }
  return buckets_.size() - 1;
}

std::chrono::nanoseconds LatencyHistogram::quantile(double share) const {
  return buckets_.empty() ? std::chrono::nanoseconds{} : end_of(bucket_at(share));
}

void CallErrors::merge(const CallErrors& other) {
  if (calls == 0) first = other.first;
  calls += other.calls;
}

void CallTally::merge(const CallTally& other) {
  LatencyHistogram::merge(other);
  failed.merge(other.failed);
  unknown.merge(other.unknown);
}

std::chrono::nanoseconds LatencyHistogram::end_of(std::size_t bucket) {
  if (bucket == 0) return std::chrono::nanoseconds(std::int64_t{1} << kFirstPower);
  const std::size_t power = kFirstPower + (bucket - 1) / kSplits;
  const auto parts = static_cast<std::int64_t>(kSplits + (bucket - 1) % kSplits + 1);
  return std::chrono::nanoseconds(parts << (power - kSplitPower));
}

}  // namespace causalcheck
