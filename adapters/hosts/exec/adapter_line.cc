#include "adapters/hosts/exec/adapter_line.h"

#include <charconv>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

#include "harness/formats/json/json_datum.h"

namespace causalcheck {
namespace {

constexpr std::string_view kReplacementEscape = "\\ufffd";
constexpr unsigned kHighSurrogates = 0xD800;
constexpr unsigned kLowSurrogates = 0xDC00;
constexpr unsigned kSurrogatesOfAKind = 0x400;

/// Whether `text` begins with the escape of a surrogate of the kind that starts at `first`.
bool begins_with_surrogate(std::string_view text, unsigned first) {
  if (text.size() < kReplacementEscape.size() || !text.starts_with("\\u")) return false;
  unsigned unit = 0;  // fewer than four digits give too small a number
  std::from_chars(text.data() + 2, text.data() + kReplacementEscape.size(), unit, 16);
  return unit >= first && unit < first + kSurrogatesOfAKind;
}

}  // namespace

std::string without_lone_surrogates(std::string_view line) {
  constexpr std::size_t kSize = kReplacementEscape.size();
  std::string mended(line);
  for (std::size_t at = line.find('\\'); at != std::string_view::npos;
       at = line.find('\\', at + 2)) {
    const bool is_high = begins_with_surrogate(line.substr(at), kHighSurrogates);
    if (is_high && begins_with_surrogate(line.substr(at + kSize), kLowSurrogates)) {
      at += kSize;
    } else if (is_high || begins_with_surrogate(line.substr(at), kLowSurrogates)) {
      mended.replace(at, kSize, kReplacementEscape);
    }
  }
  return mended;
}

nlohmann::json parse_adapter_line(std::string_view line) {
  nlohmann::json parsed = parse_json(line);
  if (parsed.is_discarded()) parsed = parse_json(without_lone_surrogates(line));
  return parsed;
}

}  // namespace causalcheck
