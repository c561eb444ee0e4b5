#include "adapters/hosts/s3_endpoint/stable_names.h"

#include <algorithm>
#include <cctype>

namespace causalcheck::s3 {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kUuid = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
constexpr std::string_view kLoopback = "127.0.0.1:";

bool is_of_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

bool begins_with_uuid(std::string_view text) {
  return std::ranges::equal(text.substr(0, kUuid.size()), kUuid, [](char c, char shape) {
    return shape == '-' ? c == '-' : std::isxdigit(static_cast<unsigned char>(c)) != 0;
  });
}

// Counters are short, padded with zeros, or count down from 2^64, which has 20 digits.
bool looks_random(std::string_view word) {
  if (word.find_first_not_of(kDigits) == word.npos)
    return word.size() >= 10 && word.size() < 20 && word.front() != '0';
  return word.size() >= 16 && (word.find_first_of(kDigits) != word.npos ||
                               std::ranges::none_of(word, [](char c) { return c > 'f'; }));
}

}  // namespace

template <class Number>
std::string StableNames::rewritten(std::string_view text, Number number_of) const {
  std::string stable;
  while (!text.empty()) {
    std::size_t length = 1;
    if (!run_.empty() && text.starts_with(run_)) {
      length = run_.size();
      stable += "run";
    } else if (text.starts_with(kLoopback)) {
      length = std::min(text.find_first_not_of(kDigits, kLoopback.size()), text.size());
      stable += "endpoint";
    } else if (is_of_word(text.front())) {
      const bool is_uuid = begins_with_uuid(text);
      length =
          is_uuid
              ? kUuid.size()
              : static_cast<std::size_t>(std::ranges::find_if_not(text, is_of_word) - text.begin());
      const std::string_view word = text.substr(0, length);
      stable += is_uuid || looks_random(word) ? '#' + number_of(word) : std::string(word);
    } else {
      stable += text.front();
    }
    text.remove_prefix(length);
  }
  return stable;
}

std::string StableNames::numbered(std::string_view text) {
  return rewritten(text, [this](std::string_view word) {
    return std::to_string(numbers_.emplace(word, numbers_.size() + 1).first->second);
  });
}

std::string StableNames::masked(std::string_view text) const {
  return rewritten(text, [this](std::string_view word) {
    const auto found = numbers_.find(word);
    return found == numbers_.end() ? std::string() : std::to_string(found->second);
  });
}

}  // namespace causalcheck::s3
