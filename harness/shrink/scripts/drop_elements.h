#pragma once

#include <cstddef>

namespace causalcheck {

// Delta debugging of a list (Zeller and Hildebrandt 2002), for scripts and for the plans of sync
// engines. `size()` is the current length of the list, and 0 once the budget is spent.

/// Tries to drop halves, quarters and so on down to single elements, from the end.
/// `drop(first, count)` tries the list without those, and keeps that if it fails.
template <class Size, class Drop>
void drop_stretches(const Size& size, const Drop& drop) {
  for (std::size_t count = (size() + 1) / 2; count > 0; count = count == 1 ? 0 : (count + 1) / 2) {
    for (std::size_t end = size(); end > 0 && end <= size();) {
      const std::size_t first = end > count ? end - count : 0;
      drop(first, end - first);
      end = first;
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
