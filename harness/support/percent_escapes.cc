#include "harness/support/percent_escapes.h"

#include <charconv>
#include <cstddef>

namespace causalcheck {

std::string without_percent_escapes(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view digits = text.substr(at + 1, text[at] == '%' ? 2 : 0);
    unsigned char byte = 0;
    const bool is_escape =
        digits.size() == 2 &&
        std::from_chars(digits.begin(), digits.end(), byte, 16).ptr == digits.end();
    plain += is_escape ? static_cast<char>(byte) : text[at];
    at += is_escape ? 2 : 0;
  }
  return plain;
}

}  // namespace causalcheck
