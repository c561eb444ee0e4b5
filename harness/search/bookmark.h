#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "harness/support/refusal.h"

namespace causalcheck {

/// Where a search stands, as a row of numbers. What is kept lists its members once, and that serves
/// for both directions: a new bookmark takes them, and one that was read gives them back.
class Bookmark {
 public:
  Bookmark() = default;
  /// One that gives `numbers` back.
  explicit Bookmark(std::vector<std::uint64_t> numbers)
      : gives_(true), numbers_(std::move(numbers)) {}
  [[nodiscard]] const std::vector<std::uint64_t>& numbers() const { return numbers_; }

  /// Errors: the file cannot be read, is damaged, or was written with another `owner`.
  [[nodiscard]] static Attempt<Bookmark> read(const std::string& path, const std::string& owner);
  /// Makes the folder, too. `owner` is one line. Errors: as the system has them.
  [[nodiscard]] Attempt<void> write(const std::string& path, const std::string& owner) const;

  template <class... Numbers>
  void keep(Numbers&... numbers) {
    ((numbers = static_cast<Numbers>(pass(static_cast<std::uint64_t>(numbers)))), ...);
  }
  /// The length of `items`, and then what `keep_one` keeps of each.
  template <class Item, class KeepOne>
  void keep_all(std::vector<Item>& items, KeepOne keep_one) {
    items.resize(pass_length(items.size()));
    for (Item& item : items) keep_one(item);
  }
  void keep_all(std::vector<std::uint64_t>& numbers) {
    keep_all(numbers, [this](std::uint64_t& number) { keep(number); });
  }

  /// Of one that was read: exactly its numbers were asked for.
  [[nodiscard]] bool used_up() const { return next_ == numbers_.size(); }

 private:
  std::uint64_t pass(std::uint64_t number);
  std::size_t pass_length(std::size_t length);

  bool gives_ = false;
  std::vector<std::uint64_t> numbers_{};
  std::size_t next_ = 0;
};

}  // namespace causalcheck
