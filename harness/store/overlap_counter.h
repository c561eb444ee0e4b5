#pragma once

#include <atomic>
#include <cstdint>

namespace causalcheck {

/// Counts the calls that entered a store while another one was inside it. From any thread.
class OverlapCounter {
 public:
  /// A call is inside the store for as long as this lives. `counter` may be null.
  class Inside {
   public:
    explicit Inside(OverlapCounter* counter) : counter_(counter) {
      if (counter_ != nullptr && counter_->inside_++ > 0) ++counter_->overlaps_;
    }
    ~Inside() {
      if (counter_ != nullptr) --counter_->inside_;
    }
    Inside(const Inside&) = delete;
    Inside& operator=(const Inside&) = delete;

   private:
    OverlapCounter* const counter_;
  };

  [[nodiscard]] std::uint64_t overlaps() const { return overlaps_; }

 private:
  std::atomic<std::uint32_t> inside_{0};
  std::atomic<std::uint64_t> overlaps_{0};
};

}  // namespace causalcheck
