#include "harness/workload/table/dictionary.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "checker/model/call_errors.h"
#include "harness/workload/plan/script_rules.h"

namespace causalcheck {
namespace {

constexpr std::size_t kWordsMax = 64;  // in each list
// Keys get the sizes in this range too, unless the contract rules out long ones.
constexpr std::size_t kKeySizeLeast = 16;
constexpr std::size_t kKeySizeMost = 1024;

bool is_whole(const Datum& word, double least, double most) {
  return word.is_number() && word.number() >= least && word.number() <= most &&
         word.number() == std::floor(word.number());
}

/// What `word` has to be instead, as an element of this list. Empty if it fits.
std::string misfit_of(const std::string& list, const Datum& word, const ContractTerms& contract) {
  constexpr double kExactNumberMax = 9e15;
  if (list == "sizes" || list == "durations") {
    const double most = list == "sizes" ? model::kUsualValueBytesMax : kNetworkWaitMsMax;
    return is_whole(word, 1, most) ? ""
                                   : fmt::format("whole {} from 1 to {:.0f}",
                                                 list == "sizes" ? "bytes" : "milliseconds", most);
  }
  if (list == "keys" ? contract.has_number_keys : contract.values == ValueType::kNumber)
    return is_whole(word, -kExactNumberMax, kExactNumberMax) ? "" : "whole numbers";
  const bool is_json = list == "values" && contract.values == ValueType::kJson;
  return word.is_text() || (is_json && !word.is_null()) ? "" : "texts";
}

bool is_alphanumeric(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

// Only letters and digits change, since a store may give a meaning to a separator at the end.
std::vector<Datum> with_neighbours(const Datum& words) {
  std::vector<Datum> all = words.items();
  for (const Datum& word : words.items()) {
    const std::string& text = word.text();
    if (word.is_number())
      all.insert(all.end(),
                 {Datum::of_number(word.number() - 1), Datum::of_number(word.number() + 1)});
    if (word.is_text()) all.emplace_back(text + '0');
    if (text.empty() || !is_alphanumeric(text.back())) continue;
    const std::string stem = text.substr(0, text.size() - 1);
    if (!stem.empty() && is_alphanumeric(stem.back())) all.emplace_back(stem);
    if (const auto next = static_cast<char>(text.back() + 1); is_alphanumeric(next))
      all.emplace_back(stem + next);
  }
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

/// A store of bytes gets those of a text.
Datum as_value(const Datum& word, ValueType type) {
  if (type != ValueType::kBytes) return word;
  std::string hex;
  for (const char c : word.text()) hex += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return Datum::of_object({{"$bytes", std::move(hex)}});
}

}  // namespace

Attempt<void> validate_dictionary(const ContractTerms& contract) {
  const Datum& dictionary = contract.dictionary;
  const auto refuse = [](const std::string& problem) {
    return Refusal::because("the contract's dictionary " + problem);
  };
  if (!dictionary.is_null() && !dictionary.is_object())
    return refuse("has to be an object with lists of keys, values, sizes or durations");
  for (const auto& [name, words] : dictionary.members()) {
    if (!Datum::of_list({"keys", "values", "sizes", "durations"}).lists(name))
      return refuse(
          fmt::format("has no {}, but keys, values, sizes and durations", brief_text(name)));
    if ((!words.is_list() && !words.is_null()) || words.items().size() > kWordsMax)
      return refuse(fmt::format("needs a list of at most {} {}", kWordsMax, name));
    for (const Datum& word : words.items()) {
      const std::size_t bytes = word.is_text() ? word.text().size() : word.json().size();
      if (bytes > model::kUsualValueBytesMax) {
        return refuse(fmt::format("has {} bytes in one of its {}, {}; shorten it to at most {}",
                                  bytes, name, brief_text(word), model::kUsualValueBytesMax));
      }
      if (const std::string wanted = misfit_of(name, word, contract); !wanted.empty())
        return refuse(
            fmt::format("has {} among its {}, which are {}", brief_text(word), name, wanted));
    }
  }
  return {};
}

void add_dictionary(const ContractTerms& contract, Pools& pools) {
  const Datum& dictionary = contract.dictionary;
  if (!dictionary["keys"].items().empty())
    pools.families.push_back({"dictionary", with_neighbours(dictionary["keys"])});
  for (const Datum& word : with_neighbours(dictionary["values"]))
    pools.unusual_values.push_back(pools.own_values.emplace_back(as_value(word, contract.values)));
  const auto long_keys = std::ranges::find(pools.families, "long", &KeyFamily::name);
  for (const Datum& word : dictionary["sizes"].items()) {
    const auto size = static_cast<std::size_t>(word.number());
    if (long_keys != pools.families.end() && size >= kKeySizeLeast && size <= kKeySizeMost) {
      for (const std::size_t bytes : {size - 1, size, size + 1}) {
        const Datum key = std::string(bytes, 'a');
        if (std::ranges::count(long_keys->keys, key) == 0) long_keys->keys.push_back(key);
      }
    }
    if (contract.values == ValueType::kNumber) continue;
    for (const std::size_t bytes :
         {size - std::min(size, kRecordOverheadMax), size, size + kBytesPastASize})
      pools.unusual_values.push_back(as_value(std::string(bytes, 's'), contract.values));
  }
}

std::size_t size_near(std::size_t size, ShapeDraws& draws) {
  const std::size_t reach = draws.one_in(4) ? kBytesPastASize : std::min(size, kRecordOverheadMax);
  return size + kBytesPastASize - draws.below(std::min(size, reach) + kBytesPastASize + 1);
}

std::uint32_t own_duration_ms(const ContractTerms& contract, ShapeDraws& draws) {
  const auto ms =
      static_cast<std::uint32_t>(draws.pick(contract.dictionary["durations"].items()).number());
  return std::clamp(
      draws.one_of<7>({ms / 2, ms - 1, ms, ms + 1, ms + ms / 8 + 2, ms + ms / 2, 2 * ms + 2}), 1U,
      kNetworkWaitMsMax);
}

}  // namespace causalcheck
