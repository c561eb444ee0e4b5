#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace causalcheck::keys {

/// The states that the register search has been in.
///
/// A state is known by a 128-bit hash of its value and the steps taken, apart from the spare ones:
/// writes that need not happen at all. A state is no better than an equal one that has used only
/// some of its spare writes.
class TriedStates {
 public:
  struct Hash {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    /// Adds `item` to the hashed set, or removes it.
    void toggle(std::uint64_t item);
    bool operator==(const Hash&) const = default;
  };

  explicit TriedStates(std::size_t uses) : is_spent_(uses, 0) {}

  /// A spare write is taken, or the last one that was taken is put back.
  void spend(std::uint32_t use);
  void refund();

  /// Remembers the current state. False if one at least as good was tried. Adds its cost to
  /// `steps`.
  bool insert(const Hash& hash, std::size_t& steps);

 private:
  static constexpr std::uint32_t kVacant = ~std::uint32_t{0};
  /// A set of spare writes, as one more than an earlier set. Set 0 is empty.
  struct Spent {
    std::uint32_t use = 0;
    std::uint32_t rest = 0;
    bool is_current = true;  // it is the current set, or one that led to it
  };
  struct Entry {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    std::uint32_t spent = kVacant;
  };
  void grow();

  std::vector<char> is_spent_;  // by use
  std::vector<Spent> sets_{Spent{}};
  std::uint32_t current_ = 0;
  std::vector<Entry> table_{};
  std::size_t size_ = 0;
};

}  // namespace causalcheck::keys
