#pragma once

#include <algorithm>
#include <cstddef>

namespace causalcheck {

// Delta debugging of a list (Zeller and Hildebrandt 2002), for scripts and for the plans of sync
// engines. `size()` is the current length of the list, and 0 once the budget is spent.

/// To try each stretch of a longer list takes many long runs, which mostly gain next to nothing.
inline constexpr std::size_t kLongList = 128;

/// Tries to drop halves, quarters and so on down to single elements, from the end.
/// `drop(first, count)` tries the list without those, and keeps that if it fails.
///
/// With `samples`, it tries only a few evenly spread stretches of each length while the list is
/// long, and others for as long as each such sample gains a hundredth.
template <class Size, class Drop>
void drop_stretches(const Size& size, const Drop& drop, bool samples = false) {
  constexpr std::size_t kElementsOfASample = 10000;  // in all its runs
  for (std::size_t count = (size() + 1) / 2; count > 0; count = count == 1 ? 0 : (count + 1) / 2) {
    for (std::size_t round = 0, before = size(); before > 0; ++round, before = size()) {
      const std::size_t sample = std::clamp<std::size_t>(kElementsOfASample / before, 3, 16);
      const std::size_t stride =
          samples && before > kLongList ? 1 + (before - 1) / count / sample : 1;
      if (stride > 1 && sample * count < before / 100) return;
      for (std::size_t after = round % stride * count; after < before && before - after <= size();
           after += stride * count) {
        const std::size_t end = before - after;
        drop(end - std::min(end, count), std::min(end, count));
      }
      if (stride == 1 || size() + before / 100 >= before) break;
    }
  }
}

/// Some elements only go together, such as an insert and its delete. `drop(first, second)` tries
/// the list without those two. Stops at the first success.
template <class Size, class Drop>
void drop_a_pair(const Size& size, const Drop& drop) {
  for (std::size_t second = 1; second < size(); ++second) {
    for (std::size_t first = 0; first < second; ++first) {
      if (drop(first, second)) return;
    }
  }
}

}  // namespace causalcheck
