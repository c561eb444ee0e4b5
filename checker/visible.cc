#include "checker/visible.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

#include "checker/byte_keys.h"

namespace causalcheck {
namespace {

struct Character {
  char32_t code = 0;
  std::size_t bytes = 1;
};

/// The character that `text`, which is valid UTF-8 and not empty, begins with.
Character first_of(std::string_view text) {
  const auto byte = [text](std::size_t i) {
    return static_cast<char32_t>(static_cast<unsigned char>(text[i]));
  };
  const char32_t first = byte(0);
  std::size_t bytes = 1;
  char32_t code = first;
  if (first >= 0xF0) {
    bytes = 4;
    code = first & 0x07U;
  } else if (first >= 0xE0) {
    bytes = 3;
    code = first & 0x0FU;
  } else if (first >= 0xC0) {
    bytes = 2;
    code = first & 0x1FU;
  }
  for (std::size_t i = 1; i < bytes && i < text.size(); ++i) code = code << 6U | (byte(i) & 0x3FU);
  return {code, std::min(bytes, text.size())};
}

bool is_hidden(char32_t code) {
  constexpr std::array<std::pair<char32_t, char32_t>, 11> kHidden{{{0x00, 0x1F},
                                                                   {0x7F, 0x9F},
                                                                   {0xAD, 0xAD},
                                                                   {0x61C, 0x61C},
                                                                   {0x180E, 0x180E},
                                                                   {0x200B, 0x200F},
                                                                   {0x2028, 0x202E},
                                                                   {0x2060, 0x206F},
                                                                   {0xFEFF, 0xFEFF},
                                                                   {0xFFF9, 0xFFFB},
                                                                   {0xE0000, 0xE007F}}};
  return std::any_of(kHidden.begin(), kHidden.end(), [code](const auto& range) {
    return code >= range.first && code <= range.second;
  });
}

void append_code(std::string& out, char32_t code) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  out += "<U+";
  for (int shift = code > 0xFFFF ? 16 : 12; shift >= 0; shift -= 4) {
    out += kDigits[code >> static_cast<unsigned>(shift) & 0xFU];
  }
  out += '>';
}

}  // namespace

// Unicode 15, table 3-7.
std::size_t utf8_length(std::string_view text) {
  const auto byte = [text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const auto follows = [&](std::size_t i, unsigned low, unsigned high) {
    return i < text.size() && byte(i) >= low && byte(i) <= high;
  };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  if (first < 0xC2 || first > 0xF4) return 0;
  if (first < 0xE0) return follows(1, 0x80, 0xBF) ? 2 : 0;
  if (first < 0xF0) {
    const unsigned low = first == 0xE0 ? 0xA0 : 0x80;   // overlong forms
    const unsigned high = first == 0xED ? 0x9F : 0xBF;  // surrogates
    return follows(1, low, high) && follows(2, 0x80, 0xBF) ? 3 : 0;
  }
  const unsigned low = first == 0xF0 ? 0x90 : 0x80;   // overlong forms
  const unsigned high = first == 0xF4 ? 0x8F : 0xBF;  // beyond U+10FFFF
  return follows(1, low, high) && follows(2, 0x80, 0xBF) && follows(3, 0x80, 0xBF) ? 4 : 0;
}

std::string visible(std::string_view text, LineFeeds line_feeds) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    if (text.front() >= ' ' && text.front() <= '~') {
      out += text.front();
    } else if (length == 0) {
      out += "\xEF\xBF\xBD";  // U+FFFD
    } else if (const std::optional<unsigned char> byte = byte_at_start(text)) {
      constexpr std::string_view kDigits = "0123456789abcdef";
      out += {'\\', 'x', kDigits[*byte >> 4U], kDigits[*byte & 0xFU]};
    } else if (const char32_t code = first_of(text).code;
               is_hidden(code) && !(code == '\n' && line_feeds == LineFeeds::kKept)) {
      append_code(out, code);
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

bool is_utf8(std::string_view bytes) {
  constexpr std::uint64_t kHighBits = 0x8080'8080'8080'8080;
  for (std::size_t length = 0; !bytes.empty(); bytes.remove_prefix(length)) {
    std::uint64_t word = kHighBits;
    if (bytes.size() >= sizeof word) std::memcpy(&word, bytes.data(), sizeof word);
    length = (word & kHighBits) == 0 ? sizeof word : utf8_length(bytes);
    if (length == 0) return false;
  }
  return true;
}

std::string as_utf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t length = utf8_length(bytes);
    text += length == 0 ? "\ufffd" : bytes.substr(0, length);
    bytes.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text;
}

std::string_view utf8_start(std::string_view text, std::size_t bytes) {
  while (bytes > 0 && bytes < text.size() && (text[bytes] & 0xC0) == 0x80) --bytes;
  return text.substr(0, bytes);
}

}  // namespace causalcheck
