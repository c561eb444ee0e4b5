#pragma once

#include <optional>
#include <string>
#include <string_view>

// Plans, histories and the protocol have only UTF-8. In a key of the family `bytes`, the code point
// U+10FE00 + B therefore stands for the byte B from 0x80 on, and sorts like it. A library converts
// them just before it calls the store, and back in the results.

namespace causalcheck {

/// The byte for which the first character of `text` stands, if it is such a code point.
[[nodiscard]] std::optional<unsigned char> byte_at_start(std::string_view text);

/// `text` with the byte for each such code point.
[[nodiscard]] std::string to_raw_bytes(const std::string& text);
[[nodiscard]] inline bool has_raw_bytes(const std::string& text) {
  return to_raw_bytes(text) != text;
}
/// `bytes` with such a code point for each one that is not a part of UTF-8.
[[nodiscard]] std::string from_raw_bytes(const std::string& bytes);

}  // namespace causalcheck
