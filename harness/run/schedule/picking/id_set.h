#pragma once

#include <array>
#include <cassert>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <vector>

namespace causalcheck {

/// A set of a few numbers, sorted, that can be asked for its k-th member. Keeps its memory when
/// cleared.
///
/// Members below 8, the fibers of a usual run, are the bits of one byte, and tables answer for
/// them: who is ready changes at random, so the processor would mispredict the end of every loop.
/// The others lie in a list and take time linear in its length.
class IdSet {
 public:
  struct Iterator {
    using iterator_category = std::forward_iterator_tag;
    using value_type = std::uint32_t;
    using difference_type = std::ptrdiff_t;
    using pointer = void;
    using reference = std::uint32_t;

    std::uint32_t operator*() const { return set->nth(k); }
    Iterator& operator++() {
      ++k;
      return *this;
    }
    Iterator operator++(int) { return {set, k++}; }
    bool operator==(const Iterator&) const = default;

    const IdSet* set = nullptr;
    std::uint32_t k = 0;
  };

  /// Adds `id`, which must not be in the set.
  void insert(std::uint32_t id) { insert_if(true, id); }
  void insert_if(bool wanted, std::uint32_t id) {
    if (id >= kSmall) return wanted ? insert_large(id) : void();
    const std::uint32_t bit = std::uint32_t{wanted} << id;
    assert((small_ids_ & bit) == 0);
    small_ids_ |= bit;
    size_ += wanted;
  }

  /// Removes `id`, which must be in the set.
  void erase(std::uint32_t id) { erase_if(true, id); }
  void erase_if(bool wanted, std::uint32_t id) {
    if (id >= kSmall) return wanted ? erase_large(id) : void();
    const std::uint32_t bit = std::uint32_t{wanted} << id;
    assert((small_ids_ & bit) == bit);
    small_ids_ ^= bit;
    size_ -= wanted;
  }

  void clear() {
    small_ids_ = size_ = 0;
    large_ids_.clear();
  }

  [[nodiscard]] std::uint32_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  /// The member that has `k` members below it. `k` must be less than size().
  [[nodiscard]] std::uint32_t nth(std::uint32_t k) const {
    const Byte& small = kBytes[small_ids_];
    if (k < small.count) return small.members[k];
    assert(k < size_);
    return large_ids_[k - small.count];
  }

  /// How many members are less than `id`.
  [[nodiscard]] std::uint32_t rank(std::uint32_t id) const {
    if (id < kSmall) return kBytes[small_ids_ & ((1U << id) - 1)].count;
    std::uint32_t below = kBytes[small_ids_].count;
    for (const std::uint32_t member : large_ids_) below += member < id ? 1 : 0;
    return below;
  }

  [[nodiscard]] Iterator begin() const { return {this, 0}; }
  [[nodiscard]] Iterator end() const { return {this, size_}; }

 private:
  static constexpr std::uint32_t kSmall = 8;
  struct Byte {
    std::uint8_t count;
    std::array<std::uint8_t, kSmall> members;
  };
  static constexpr auto kBytes = [] {
    std::array<Byte, 1U << kSmall> bytes{};
    for (std::size_t bits = 0; bits < bytes.size(); ++bits) {
      for (std::uint8_t id = 0; id < kSmall; ++id) {
        if ((bits >> id & 1U) != 0) bytes[bits].members[bytes[bits].count++] = id;
      }
    }
    return bytes;
  }();

  void insert_large(std::uint32_t id) {
    std::size_t at = large_ids_.size();
    large_ids_.push_back(id);
    for (; at > 0 && large_ids_[at - 1] > id; --at) large_ids_[at] = large_ids_[at - 1];
    assert(at == 0 || large_ids_[at - 1] != id);
    large_ids_[at] = id;
    ++size_;
  }

  void erase_large(std::uint32_t id) {
    std::size_t kept = 0;
    for (const std::uint32_t member : large_ids_) {
      large_ids_[kept] = member;
      kept += member != id ? 1 : 0;
    }
    assert(kept + 1 == large_ids_.size());
    large_ids_.pop_back();
    --size_;
  }

  std::uint32_t small_ids_ = 0;
  std::uint32_t size_ = 0;
  std::vector<std::uint32_t> large_ids_{};
};

}  // namespace causalcheck
