#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {

/// The generator of a plan's shape. Its stream has nothing in common with that of Choices, which
/// starts from the same seed: the key is mixed with a constant of its own.
class ShapeDraws {
 public:
  explicit ShapeDraws(std::uint64_t seed) : state_(split_mix(seed ^ 0x5CA1AB1E0DDBA11ULL)) {}

  /// In [low, high].
  std::uint32_t between(std::uint32_t low, std::uint32_t high) {
    const std::uint64_t span = std::uint64_t{high} - low + 1;
    return low + static_cast<std::uint32_t>((next() >> 32U) * span >> 32U);
  }
  bool one_in(std::uint32_t n) { return between(1, n) == 1; }
  template <std::size_t kCount>
  std::uint32_t one_of(const std::array<std::uint32_t, kCount>& values) {
    return values[between(0, kCount - 1)];
  }
  /// `count` is not 0.
  std::uint32_t below(std::size_t count) {
    return between(0, static_cast<std::uint32_t>(count - 1));
  }
  template <class T>
  const T& pick(const std::vector<T>& values) {
    return values[below(values.size())];
  }

 private:
  std::uint64_t next() { return split_mix(state_ += kSplitMixGamma); }

  std::uint64_t state_;
};

}  // namespace causalcheck
