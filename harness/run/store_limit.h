#pragma once

#include <bit>

namespace causalcheck {

/// Whether the store refuses some input for what it is: `is_refused()` has to be true each time,
/// and so has `plain_succeeds()`, which makes the same call with plain input. Both are called eight
/// times, in the Thue-Morse order. That has no period, so neither an error at every n-th call nor
/// one by chance passes for a limit.
template <class Unusual, class Plain>
[[nodiscard]] bool is_store_limit(Unusual is_refused, Plain plain_succeeds) {
  constexpr unsigned kCalls = 16;
  for (unsigned i = 0; i < kCalls; ++i) {
    if (!(std::popcount(i) % 2 == 0 ? is_refused() : plain_succeeds())) return false;
  }
  return true;
}

}  // namespace causalcheck
