#pragma once

#include <cstdint>
#include <initializer_list>

namespace causalcheck {

/// A set of the values of an enum that has at most 64 of them, counted from 0; a value.
template <class Id>
class EnumSet {
 public:
  constexpr EnumSet() = default;
  constexpr EnumSet(std::initializer_list<Id> ids) {
    for (const Id id : ids) insert(id);
  }
  [[nodiscard]] constexpr bool contains(Id id) const {
    return (bits_ >> static_cast<unsigned>(id) & 1U) != 0;
  }
  constexpr void insert(Id id) { bits_ |= std::uint64_t{1} << static_cast<unsigned>(id); }
  constexpr void erase(Id id) { bits_ &= ~(std::uint64_t{1} << static_cast<unsigned>(id)); }
  [[nodiscard]] constexpr bool empty() const { return bits_ == 0; }
  constexpr bool operator==(const EnumSet&) const = default;

 private:
  std::uint64_t bits_ = 0;
};

}  // namespace causalcheck
