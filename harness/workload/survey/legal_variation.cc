#include "harness/workload/survey/legal_variation.h"

#include <array>
#include <cctype>
#include <string>
#include <string_view>
#include <utility>

#include "harness/store/table/store_error.h"
#include "harness/workload/table/arguments.h"

namespace causalcheck {
namespace {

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

bool is_clean_refusal(const ApiCall& call) { return is_deliberate_refusal(call.reply); }

Datum with_doubled_quotes(const Datum& arguments) {
  return with_texts(arguments, [](const std::string& text) {
    std::string doubled;
    for (const char c : text) doubled.append(c == '\'' || c == '"' ? 2 : 1, c);
    return doubled;
  });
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
