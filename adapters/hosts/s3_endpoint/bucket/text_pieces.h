#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace causalcheck::s3 {

/// Returns the start of `text`, and leaves what follows `separator`. Without one it takes all.
inline std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view start = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(start.size() + separator.size(), text.size()));
  return start;
}

inline std::string_view trimmed(std::string_view text, std::string_view blanks = " \t\r\n") {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

}  // namespace causalcheck::s3
