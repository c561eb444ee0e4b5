#pragma once

#include <fmt/format.h>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "checker/keys/history_builder.h"
#include "harness/formats/foreign/forms.h"
#include "harness/support/refusal.h"

namespace causalcheck::foreign {

// What the readers of the single formats share.

/// The whole number that `text` is and nothing else; none when it is none below 2^63.
inline std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || stopped != end || number >= keys::kFirstText) return std::nullopt;
  if (text.size() > 1 && text.front() == '0') return std::nullopt;  // 007 is a name
  return number;
}

/// The value, or the key, for a word of a file: a number where it is one.
inline keys::Value value_of(keys::HistoryBuilder& builder, std::string_view word) {
  const auto number = whole_number(word);
  return number ? *number : builder.text(word);
}
/// The value at `at`. A string of digits keeps its quotes: "4" is not 4.
inline keys::Value value_of(keys::HistoryBuilder& builder, const std::vector<Form>& forms,
                            std::size_t at) {
  const Form& form = forms[at];
  if (form.kind == Form::Kind::kNil) return keys::kNoValue;
  if (!form.is_atom()) return value_of(builder, text_of(forms, at));
  if (form.kind == Form::Kind::kText &&
      whole_number(form.text.substr(form.text.starts_with('-') ? 1 : 0))) {
    return builder.text(fmt::format("\"{}\"", form.text));
  }
  return value_of(builder, form.text);
}
inline keys::KeyIndex key_of(keys::HistoryBuilder& builder, std::string_view word) {
  const auto number = whole_number(word);
  return number ? builder.key(*number) : builder.key(word);
}
inline keys::SessionIndex session_of(keys::HistoryBuilder& builder, std::string_view word) {
  const auto number = whole_number(word);
  return number ? builder.session(*number) : builder.session(word);
}

inline Refusal at_line(std::size_t line, std::string_view problem) {
  return Refusal::because(fmt::format("line {}: {}", line, problem));
}

/// The lines of a text, without their ends, blank ones left out.
class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}

  /// Steps to the next line that is not blank; false at the end.
  bool next() {
    while (!rest_.empty()) {
      ++number_;
      const std::size_t end = rest_.find('\n');
      line_ = rest_.substr(0, end);
      rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + 1);
      const std::size_t last = line_.find_last_not_of(" \t\r");
      if (last == std::string_view::npos) continue;
      line_ = line_.substr(0, last + 1);
      line_.remove_prefix(line_.find_first_not_of(" \t"));
      return true;
    }
    return false;
  }
  [[nodiscard]] std::string_view line() const { return line_; }
  [[nodiscard]] std::size_t number() const { return number_; }

 private:
  std::string_view rest_;
  std::string_view line_{};
  std::size_t number_ = 0;
};

}  // namespace causalcheck::foreign
