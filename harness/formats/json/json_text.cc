#include "harness/formats/json/json_text.h"

#include <algorithm>

#include "checker/visible.h"

namespace causalcheck {
namespace {

bool is_plain(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x20 && byte < 0x80 && c != '"' && c != '\\';
}

/// The control characters of ASCII and of Latin-1, C0 and C1.
bool is_control(std::string_view character) {
  const auto first = static_cast<unsigned char>(character[0]);
  if (character.size() == 1) return first < 0x20 || first == 0x7F;
  return character.size() == 2 && first == 0xC2 && static_cast<unsigned char>(character[1]) < 0xA0;
}

constexpr std::string_view kHex = "0123456789abcdef";

void append_byte(std::string& out, char c) {
  const auto byte = static_cast<unsigned char>(c);
  out += {'\\', 'x', kHex[byte >> 4U], kHex[byte & 0xFU]};
}

/// `text` is the beginning of a character of several bytes, as far as it goes.
bool is_begun(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  const std::size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC2 ? 2 : 1;
  return text.size() < length && std::all_of(text.begin() + 1, text.end(), [](char c) {
           return static_cast<unsigned char>(c) >> 6U == 2;
         });
}

void append_escaped(std::string& out, char c) {
  switch (c) {
    case '"':
      out += "\\\"";
      return;
    case '\\':
      out += "\\\\";
      return;
    case '\n':
      out += "\\n";
      return;
    case '\r':
      out += "\\r";
      return;
    case '\t':
      out += "\\t";
      return;
    default: {
      const auto byte = static_cast<unsigned char>(c);
      out += "\\u00";
      out.push_back(kHex[byte >> 4U]);
      out.push_back(kHex[byte & 0xFU]);
    }
  }
}

}  // namespace

void append_json_string(std::string& out, std::string_view text) {
  out.push_back('"');
  while (true) {
    const auto stop = std::find_if_not(text.begin(), text.end(), is_plain);
    const auto plain = static_cast<std::size_t>(stop - text.begin());
    out.append(text.data(), plain);
    text.remove_prefix(plain);
    if (text.empty()) break;
    std::size_t length = 1;
    if (static_cast<unsigned char>(text.front()) < 0x80) {
      append_escaped(out, text.front());
    } else if (const std::size_t whole = utf8_length(text); whole > 0) {
      length = whole;
      out.append(text.data(), length);
    } else {
      out += "\xEF\xBF\xBD";  // U+FFFD
    }
    text.remove_prefix(length);
  }
  out.push_back('"');
}

std::string shown(std::string_view text, std::size_t bytes_max) {
  std::string line;
  const bool cut = text.size() > bytes_max;
  text = text.substr(0, bytes_max);
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    if (length == 0 && cut && is_begun(text)) break;  // in the middle of a character
    if (length == 0) append_byte(line, text.front());
    const std::string_view one = text.substr(0, length);
    if (length > 0) line += is_control(one) ? " " : length == 1 ? std::string(one) : visible(one);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  if (cut) line += "...";
  return line;
}

std::string quoted(std::string_view text) {
  std::string out;
  append_json_string(out, shown(text));
  return out;
}

}  // namespace causalcheck
