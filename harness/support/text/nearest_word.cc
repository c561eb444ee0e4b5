#include "harness/support/text/nearest_word.h"

#include <algorithm>
#include <cstddef>

#include "harness/support/text/slips.h"

namespace causalcheck {
namespace {

constexpr std::size_t kSlipsMax = 2;

}  // namespace

std::optional<std::string> nearest_word(std::string_view word,
                                        const std::vector<std::string>& words) {
  std::optional<std::string> nearest;
  // So short a word is near to anything.
  std::size_t fewest = std::min(kSlipsMax, word.size() / 2) + 1;
  for (const std::string& other : words) {
    const bool goes_on = word.size() > 1 && other.starts_with(word);
    const std::size_t needed = goes_on ? 1 : slips(word, other);
    if (needed >= fewest) continue;
    fewest = needed;
    nearest = other;
  }
  return nearest;
}

std::string did_you_mean(std::string_view word, const std::vector<std::string>& words, char quote) {
  const std::optional<std::string> meant = nearest_word(word, words);
  return meant ? "; did you mean " + (quote + *meant) + quote + "?" : std::string();
}

}  // namespace causalcheck
