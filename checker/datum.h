#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace causalcheck {

/// A JSON value that never changes: an argument or a result of a call. Copies share their elements
/// and long texts.
class Datum {
 public:
  enum class Kind : std::uint8_t { kNull, kBoolean, kNumber, kText, kList, kObject };
  using Members = std::vector<std::pair<std::string, Datum>>;

  Datum() = default;
  Datum(std::string text);
  Datum(const char* text);
  [[nodiscard]] static Datum of_boolean(bool value);
  [[nodiscard]] static Datum of_number(double value);
  [[nodiscard]] static Datum of_list(std::vector<Datum> items);
  [[nodiscard]] static Datum of_object(Members members);

  [[nodiscard]] Kind kind() const { return kind_; }
  [[nodiscard]] bool is_null() const { return kind_ == Kind::kNull; }
  [[nodiscard]] bool is_boolean() const { return kind_ == Kind::kBoolean; }
  [[nodiscard]] bool is_number() const { return kind_ == Kind::kNumber; }
  [[nodiscard]] bool is_text() const { return kind_ == Kind::kText; }
  [[nodiscard]] bool is_list() const { return kind_ == Kind::kList; }
  [[nodiscard]] bool is_object() const { return kind_ == Kind::kObject; }
  [[nodiscard]] bool is_true() const { return is_boolean() && number_ != 0; }
  [[nodiscard]] bool is_false() const { return is_boolean() && number_ == 0; }

  // Each of these is 0, empty or null for a value of another kind.
  [[nodiscard]] double number() const { return is_number() ? number_ : 0; }
  [[nodiscard]] const std::string& text() const {
    return is_text() && parts_ ? parts_->front().text_ : text_;
  }
  [[nodiscard]] const std::vector<Datum>& items() const;
  [[nodiscard]] const Datum& at(std::size_t index) const;
  /// By name, in ascending order.
  [[nodiscard]] Members members() const;
  [[nodiscard]] const Datum& operator[](std::string_view name) const;
  /// Whether this is a list with the text `word`.
  [[nodiscard]] bool lists(std::string_view word) const;

  /// This object with `value` as its member `name`. Null removes the member.
  [[nodiscard]] Datum with(std::string_view name, Datum value) const;

  /// Numbers in their order, texts by their bytes, and different kinds as Kind lists them.
  [[nodiscard]] int compare(const Datum& other) const;
  bool operator==(const Datum& other) const { return compare(other) == 0; }
  bool operator<(const Datum& other) const { return compare(other) < 0; }

  /// Appends it as JSON on one line. Its texts are UTF-8.
  void append_json(std::string& out) const;
  [[nodiscard]] std::string json() const;

 private:
  Kind kind_ = Kind::kNull;
  double number_ = 0;  // of a text: its first bytes, which decide most comparisons
  std::string text_{};
  /// Of an object: name, value, name, ... Of a long text: one element that holds it.
  std::shared_ptr<const std::vector<Datum>> parts_{};
};

/// `datum` for people: JSON with spaces, in which long texts and lists are cut short.
[[nodiscard]] std::string brief_text(const Datum& datum);
/// Whether that cuts a text short.
[[nodiscard]] bool has_long_text(const Datum& datum);

}  // namespace causalcheck
