#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace causalcheck {

/// What a written value looks like. All are valid UTF-8 without NUL.
enum class ValueKind : std::uint8_t {
  kPlain,       // one line of ASCII
  kNonAscii,    // characters of two, three and four bytes
  kLineBreaks,  // LF, CR LF and tabs
  kQuotes,      // quotes, backslashes and other characters that need escaping
  kBlanks,      // white space at both ends
  kJson,        // a JSON object
  // These cannot say which write they belong to, so a run writes each to a key at most once.
  kEmpty,
  kZero,
  kNull,
  kFalse,
};

/// By ValueKind, as plan files have them.
inline constexpr std::array<std::string_view, 10> kValueKindNames{
    "plain", "non-ascii", "line-breaks", "quotes", "blanks",
    "json",  "empty",     "zero",        "null",   "false"};

constexpr std::string_view to_string(ValueKind kind) {
  return kValueKindNames[static_cast<std::size_t>(kind)];
}

/// Whether all values of this kind are the same text.
constexpr bool is_literal(ValueKind kind) { return kind >= ValueKind::kEmpty; }

/// The value of one write. The default is the ordinary payload of its plan.
struct ValueShape {
  ValueKind kind = ValueKind::kPlain;
  std::uint32_t bytes = 0;  // the value is padded to this length; a literal is not
  [[nodiscard]] bool is_ordinary() const { return kind == ValueKind::kPlain && bytes == 0; }
  bool operator==(const ValueShape&) const = default;
};

}  // namespace causalcheck
