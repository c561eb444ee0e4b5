#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <queue>
#include <vector>

namespace causalcheck {

/// The order in which the events of a set of nodes run.
class NodeEventQueue {
 public:
  struct Turn {
    std::int64_t due = 0;
    std::uint64_t order = 0;
    std::size_t event = 0;

    bool operator>(const Turn& other) const {
      return due != other.due ? due > other.due : order > other.order;
    }
  };

  [[nodiscard]] bool empty() const { return soon_.empty() && others_.empty(); }
  [[nodiscard]] std::size_t size() const { return soon_.size() + others_.size(); }
  [[nodiscard]] const Turn& front() const {
    return is_soon_first() ? soon_.front() : others_.top();
  }
  void pop() { is_soon_first() ? soon_.pop_front() : others_.pop(); }
  void push(const Turn& turn, std::int64_t now) {
    const bool is_in_order = turn.due <= now + 1 && (soon_.empty() || turn > soon_.back());
    is_in_order ? soon_.push_back(turn) : others_.push(turn);
  }

 private:
  [[nodiscard]] bool is_soon_first() const {
    return others_.empty() || (!soon_.empty() && others_.top() > soon_.front());
  }

  // Most messages take one millisecond, and so need no heap.
  std::deque<Turn> soon_{};
  std::priority_queue<Turn, std::vector<Turn>, std::greater<>> others_{};
};

}  // namespace causalcheck
