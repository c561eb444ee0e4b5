#pragma once

#include <cstdint>

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {

/// True for one seed of each block of `count`, so that even a short campaign has such a run. Its
/// place in the block is drawn, so choices with different `salt` are independent of each other.
[[nodiscard]] constexpr bool one_seed_in(std::uint64_t count, std::uint64_t seed,
                                         std::uint64_t salt) {
  return seed % count == split_mix(seed / count + salt) % count;
}

}  // namespace causalcheck
