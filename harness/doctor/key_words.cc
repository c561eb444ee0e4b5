#include "harness/doctor/key_words.h"

#include <algorithm>
#include <array>
#include <utility>

namespace causalcheck {
namespace {

// Each begins a word. The first one that fits is taken.
constexpr std::array<std::pair<std::string_view, std::string_view>, 14> kWordsOfKeys{{
    {"an offset", "a revision"},
    {"offset", "revision"},
    {"topic", "key"},
    {"message", "value"},
    {"payload", "value"},
    {"session guarantee", "session guarantee"},
    {"session", "connection"},
    {"conditional writes", "compare-and-set"},
    {"write of", "put of"},
    {"a write ", "a put "},
    {"a read ", "a get "},
    {"A read ", "A got "},
    {"B read ", "B got "},
    {"the log", "the store"},
}};

/// How much of `rest`, which begins a word, is not the check's own text.
std::size_t foreign_length(std::string_view rest) {
  if (rest.starts_with("failed: ")) return rest.size();
  const bool is_quoted = rest[0] == '\'' || rest[0] == '"' || rest[0] == '`';
  return is_quoted ? std::min(rest.find(rest[0], 1), rest.size() - 1) + 1 : 0;
}

}  // namespace

std::string in_words_of_keys(std::string_view text) {
  constexpr std::string_view kNoRevision = " at offset none";
  std::string worded;
  while (!text.empty()) {
    const bool begins_word = worded.empty() || worded.back() == ' ' || worded.back() == '(';
    const auto* const words = std::ranges::find_if(kWordsOfKeys, [&](const auto& pair) {
      return begins_word && text.starts_with(pair.first);
    });
    if (text.starts_with(kNoRevision)) {
      text.remove_prefix(kNoRevision.size());
    } else if (words != kWordsOfKeys.end()) {
      worded += words->second;
      text.remove_prefix(words->first.size());
    } else {
      const std::size_t kept = std::max<std::size_t>(begins_word ? foreign_length(text) : 0, 1);
      worded += text.substr(0, kept);
      text.remove_prefix(kept);
    }
  }
  return worded;
}

}  // namespace causalcheck
