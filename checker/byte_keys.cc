#include "checker/byte_keys.h"

#include <algorithm>

#include "checker/visible.h"

namespace causalcheck {
namespace {

// In UTF-8 these begin each such code point. 0xBA or 0xBB follows, and then six bits of the byte.
constexpr std::string_view kStandInStart = "\xF4\x8F";
constexpr std::size_t kStandInBytes = 4;

}  // namespace

std::optional<unsigned char> byte_at_start(std::string_view text) {
  if (text.size() < kStandInBytes || !text.starts_with(kStandInStart) ||
      (text[2] != '\xBA' && text[2] != '\xBB'))
    return std::nullopt;
  return static_cast<unsigned char>((text[2] & 3) << 6 | (text[3] & 0x3F));
}

std::string to_raw_bytes(const std::string& text) {
  std::string bytes = text;
  for (std::size_t at = 0; (at = bytes.find(kStandInStart, at)) != std::string::npos; ++at) {
    if (const auto byte = byte_at_start(std::string_view(bytes).substr(at)))
      bytes.replace(at, kStandInBytes, 1, static_cast<char>(*byte));
  }
  return bytes;
}

std::string from_raw_bytes(const std::string& bytes) {
  if (is_utf8(bytes)) return bytes;
  std::string text;
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::size_t length = utf8_length(rest);
    text += rest.substr(0, length);
    if (length == 0) {
      const auto byte = static_cast<unsigned char>(rest.front());
      text.append(kStandInStart) +=
          {static_cast<char>(0xB8 | byte >> 6), static_cast<char>(0x80 | (byte & 0x3F))};
    }
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text;
}

}  // namespace causalcheck
