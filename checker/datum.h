#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace causalcheck {

/// A JSON value that never changes: an argument or a result of a call. It takes two words, and its
/// copies share all else. Short texts, which most keys and values are, are interned, so they are
/// made and copied without an allocation or a count.
class Datum {
 public:
  enum class Kind : std::uint8_t { kNull, kBoolean, kNumber, kText, kList, kObject };
  using Members = std::vector<std::pair<std::string, Datum>>;

  Datum() = default;
  Datum(std::string text);
  Datum(const char* text) : Datum(of_text(text)) {}
  [[nodiscard]] static Datum of_text(std::string_view text);
  [[nodiscard]] static Datum of_boolean(bool value) {
    return {head_of(Kind::kBoolean) | (value ? kTrue : 0), Body{}};
  }
  [[nodiscard]] static Datum of_number(double value) {
    return {head_of(Kind::kNumber) | kHasMore, Body{.number = value}};
  }
  [[nodiscard]] static Datum of_list(std::vector<Datum> items) {
    return of_parts(Kind::kList, std::move(items));
  }
  [[nodiscard]] static Datum of_object(Members members);
  /// The reverse of `names_and_values`.
  [[nodiscard]] static Datum of_names_and_values(std::vector<Datum> parts) {
    return of_parts(Kind::kObject, std::move(parts));
  }

  Datum(const Datum& other) noexcept : head_(other.head_), body_(other.body_) {
    if (is_counted()) body_.shared->users.fetch_add(1, std::memory_order_relaxed);
  }
  Datum(Datum&& other) noexcept : head_(std::exchange(other.head_, 0)), body_(other.body_) {}
  Datum& operator=(const Datum& other) noexcept { return *this = Datum(other); }
  Datum& operator=(Datum&& other) noexcept {
    Datum old(std::move(other));
    std::swap(head_, old.head_);
    std::swap(body_, old.body_);
    return *this;
  }
  ~Datum() {
    if (is_counted() && body_.shared->users.fetch_sub(1, std::memory_order_acq_rel) == 1) destroy();
  }

  [[nodiscard]] Kind kind() const { return static_cast<Kind>(head_ >> kKindShift); }
  [[nodiscard]] bool is_null() const { return head_ == 0; }
  [[nodiscard]] bool is_boolean() const { return kind() == Kind::kBoolean; }
  [[nodiscard]] bool is_number() const { return kind() == Kind::kNumber; }
  [[nodiscard]] bool is_text() const { return kind() == Kind::kText; }
  [[nodiscard]] bool is_list() const { return kind() == Kind::kList; }
  [[nodiscard]] bool is_object() const { return kind() == Kind::kObject; }
  [[nodiscard]] bool is_true() const { return head_ == (head_of(Kind::kBoolean) | kTrue); }
  [[nodiscard]] bool is_false() const { return head_ == head_of(Kind::kBoolean); }

  // Each of these is 0, empty or null for a value of another kind.
  [[nodiscard]] double number() const { return is_number() ? body_.number : 0; }
  [[nodiscard]] const std::string& text() const;
  [[nodiscard]] const std::vector<Datum>& items() const;
  [[nodiscard]] const Datum& at(std::size_t index) const;
  /// By name, in ascending order.
  [[nodiscard]] Members members() const;
  /// The same without a copy: name, value, name, ...
  [[nodiscard]] std::span<const Datum> names_and_values() const;
  [[nodiscard]] const Datum& operator[](std::string_view name) const;
  /// Whether this is a list with the text `word`.
  [[nodiscard]] bool lists(std::string_view word) const;

  /// This object with `value` as its member `name`. Null removes the member.
  [[nodiscard]] Datum with(std::string_view name, Datum value) const;

  /// Numbers in their order, texts by their bytes, and different kinds as Kind lists them.
  [[nodiscard]] int compare(const Datum& other) const {
    if (order() != other.order()) return order() < other.order() ? -1 : 1;
    return (head_ & kHasMore) == 0 ? 0 : compare_bodies(other);
  }
  bool operator==(const Datum& other) const { return compare(other) == 0; }
  bool operator<(const Datum& other) const { return compare(other) < 0; }
  /// Equal values have the same, within one process.
  [[nodiscard]] std::size_t hash() const;

  /// Appends it as JSON on one line. Its texts are UTF-8.
  void append_json(std::string& out) const;
  [[nodiscard]] std::string json() const;

 private:
  struct Shared {
    mutable std::atomic<std::size_t> users{1};
  };
  struct Text;
  struct Parts;
  class InternedTexts;
  union Body {
    const Shared* shared;  // null for an empty list or object
    double number;
  };

  // From its highest bit down, the head has the kind, the first seven bytes of a text, the text's
  // size up to eight, and kIsCounted. So heads decide most comparisons.
  static constexpr unsigned kKindShift = 61;
  static constexpr unsigned kBytesShift = 5;
  static constexpr std::size_t kBytesInHead = 7;
  static constexpr std::uint64_t kIsCounted = 1;
  static constexpr std::uint64_t kHasMore = (kBytesInHead + 1) << 1U;  // to compare, in the body
  static constexpr std::uint64_t kTrue = std::uint64_t{1} << kBytesShift;

  static constexpr std::uint64_t head_of(Kind kind) {
    return static_cast<std::uint64_t>(kind) << kKindShift;
  }
  static constexpr std::uint64_t head_of(std::string_view text) {
    const std::size_t count = std::min(text.size(), kBytesInHead);
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < count; ++i)
      bytes = bytes << 8U | static_cast<std::uint8_t>(text[i]);
    return head_of(Kind::kText) | bytes << (8 * (kBytesInHead - count) + kBytesShift) |
           std::min(text.size(), kBytesInHead + 1) << 1U;
  }

  Datum(std::uint64_t head, Body body) : head_(head), body_(body) {}
  [[nodiscard]] static Datum of_parts(Kind kind, std::vector<Datum> parts);
  [[nodiscard]] static const std::string& no_text();
  [[nodiscard]] static const std::vector<Datum>& no_items();
  [[nodiscard]] static const Datum& null();
  [[nodiscard]] bool is_counted() const { return (head_ & kIsCounted) != 0; }
  [[nodiscard]] std::uint64_t order() const { return head_ & ~kIsCounted; }
  [[nodiscard]] bool has_parts_as(Kind kind) const {
    return head_ == (head_of(kind) | kHasMore | kIsCounted);
  }
  [[nodiscard]] const std::vector<Datum>& parts() const;
  [[nodiscard]] const Datum& member(std::uint64_t head, std::string_view name) const;
  [[nodiscard]] int compare_bodies(const Datum& other) const;
  void destroy() noexcept;

  std::uint64_t head_ = 0;
  Body body_{};
};

struct Datum::Text : Shared {
  std::string text{};
};

struct Datum::Parts : Shared {
  std::vector<Datum> parts{};
};

inline const std::string& Datum::text() const {
  return is_text() ? static_cast<const Text*>(body_.shared)->text : no_text();
}

inline const std::vector<Datum>& Datum::parts() const {
  return static_cast<const Parts*>(body_.shared)->parts;
}

inline const std::vector<Datum>& Datum::items() const {
  return has_parts_as(Kind::kList) ? parts() : no_items();
}

inline const Datum& Datum::at(std::size_t index) const {
  return has_parts_as(Kind::kList) && index < parts().size() ? parts()[index] : null();
}

inline std::span<const Datum> Datum::names_and_values() const {
  return has_parts_as(Kind::kObject) ? std::span(parts()) : std::span<const Datum>();
}

inline const Datum& Datum::operator[](std::string_view name) const {
  return has_parts_as(Kind::kObject) ? member(head_of(name), name) : null();
}

/// `datum` for people: JSON with spaces, in which long texts and lists are cut short.
[[nodiscard]] std::string brief_text(const Datum& datum);
/// Whether that cuts a text short.
[[nodiscard]] bool has_long_text(const Datum& datum);

}  // namespace causalcheck
