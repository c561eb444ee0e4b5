#pragma once

#include <cstdint>
#include <cstring>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

#include "adapters/hosts/virtual_time/clock.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck::virtual_time {

class Random {
 public:
  /// The streams of one seed are independent.
  Random(std::uint64_t seed, std::int64_t stream)
      : state_(split_mix(split_mix(seed) + static_cast<std::uint64_t>(stream))) {}

  std::uint64_t next() { return split_mix(state_ += kSplitMixGamma); }
  template <class Number>
  Number below(Number limit) {
    return static_cast<Number>(next() % static_cast<std::uint64_t>(limit));
  }
  /// Never for 0.
  bool one_in(std::int64_t count) { return count > 0 && below(count) == 0; }
  std::int64_t one_of(std::initializer_list<std::int64_t> values) {
    return values.begin()[below(values.size())];
  }
  std::string bytes(std::size_t count) {
    std::string made(count, '\0');
    for (std::size_t at = 0; at < count; at += sizeof state_) {
      const std::uint64_t word = next();
      std::memcpy(&made[at], &word, std::min(sizeof word, count - at));
    }
    return made;
  }

 private:
  std::uint64_t state_;
};

/// The streams beside those of the hosts, which have their numbers.
enum RandomStream : std::int64_t { kTuningStream = -4, kScheduleStream, kNetworkStream };

/// What differs from seed to seed as a whole, since no one setting finds all bugs.
struct Tuning {
  explicit Tuning(Random random)
      : switch_one_in(random.one_of({5, 20, 100})),
        stall_one_in(random.one_of({0, 2000, 200})),
        latency(random.one_of({50, 150, 500}) * kMicrosecond),
        longest_sync(random.one_of({100, 500, 3000}) * kMicrosecond),
        processors(random.one_of({1, 1, 1, 4})) {}

  std::int64_t switch_one_in;  // calls, at which a thread loses its turn
  std::int64_t stall_one_in;   // and before which it is stalled
  Nanos latency;               // the mean, between two hosts
  Nanos longest_sync;
  /// That programs are told of. One is cheapest, but lets Go switch only where it waits.
  std::int64_t processors;
};

/// Differs for two executions that differ in what is added.
class Digest {
 public:
  void add(std::int64_t number) {
    value_ = split_mix(value_ ^ static_cast<std::uint64_t>(number));
    without_bytes_ = split_mix(without_bytes_ ^ static_cast<std::uint64_t>(number));
  }
  void add(std::string_view bytes) {
    without_bytes_ = split_mix(without_bytes_ ^ bytes.size());
    value_ = split_mix(value_ ^ std::hash<std::string_view>()(bytes));
  }
  [[nodiscard]] std::uint64_t value() const { return value_; }
  /// Of bytes it covers only how many they are, so it cannot confirm the guess of a password.
  [[nodiscard]] std::uint64_t without_bytes() const { return without_bytes_; }

 private:
  std::uint64_t value_ = kSplitMixGamma;
  std::uint64_t without_bytes_ = kSplitMixGamma;
};

}  // namespace causalcheck::virtual_time
