#include "harness/workload/survey/legal_variation.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <string_view>
#include <utility>

namespace causalcheck {
namespace {

// The libraries begin the text of an error with its type, and so do their released copies.
constexpr auto kTypesOfMistakes = std::to_array<std::string_view>({"TypeError",
                                                                   "RangeError",
                                                                   "ReferenceError",
                                                                   "SyntaxError",
                                                                   "URIError",
                                                                   "AssertionError",
                                                                   "AttributeError",
                                                                   "IndexError",
                                                                   "KeyError",
                                                                   "NameError",
                                                                   "UnboundLocalError",
                                                                   "OverflowError",
                                                                   "ZeroDivisionError",
                                                                   "RecursionError",
                                                                   "StopIteration",
                                                                   "UnicodeEncodeError",
                                                                   "UnicodeDecodeError",
                                                                   "JSONDecodeError",
                                                                   "std::out_of_range",
                                                                   "std::bad_optional_access",
                                                                   "std::bad_variant_access"});

/// `key` in lower case, without punctuation and without the accents that key_families() has.
std::string bare_letters_of(std::string key) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kAccents{
      {{"\u00e9", "e"}, {"\u00ff", "y"}, {"\u0301", ""}}};
  for (const auto& [accented, bare] : kAccents) {
    const std::size_t at = key.find(accented);
    if (at != std::string::npos) key.replace(at, accented.size(), bare);
  }
  std::string letters;
  for (const char c : key) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 || std::isalnum(byte) != 0) letters += static_cast<char>(std::tolower(byte));
  }
  return letters;
}

}  // namespace

bool is_clean_refusal(const ApiCall& call) {
  if (call.reply.status == ApiReply::Status::kRejected) return true;
  const auto is_its_type = [&call](std::string_view type) {
    return call.reply.result.text().starts_with(type);
  };
  return call.reply.status == ApiReply::Status::kThrew &&
         std::ranges::none_of(kTypesOfMistakes, is_its_type);
}

bool finds_nothing(const ApiCall& get) {
  return get.reply.result.is_null() || get.reply.result["$"] == "undefined";
}

bool shows_folded_key(std::span<const ApiCall> puts, std::span<const ApiCall> gets, std::size_t i) {
  const Datum& shown = gets[i].reply.result;
  const std::string letters = bare_letters_of(puts[i].invocation.arguments.at(0).text());
  for (std::size_t later = i + 1; later < puts.size(); ++later) {
    const Datum& written = puts[later].invocation.arguments;
    if (gets[later].reply.result != written.at(1)) continue;
    const std::string others = bare_letters_of(written.at(0).text());
    if (!others.starts_with(letters)) continue;
    // Where keys are paths, a put of "a.b" makes "a" an object with the member "b".
    const std::string rest = others.substr(letters.size());
    if ((rest.empty() ? shown : shown[rest]) == written.at(1)) return true;
  }
  return false;
}

}  // namespace causalcheck
