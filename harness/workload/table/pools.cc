#include "harness/workload/table/pools.h"

#include <algorithm>
#include <cmath>
#include <string_view>

#include "checker/byte_keys.h"
#include "checker/model/call_errors.h"
#include "harness/workload/table/dictionary.h"

namespace causalcheck {
namespace {

constexpr std::size_t kNodeValueBytesMax = 2000;

Datum bytes_of(std::string hex) { return Datum::of_object({{"$bytes", std::move(hex)}}); }

std::vector<Datum> numbers(std::initializer_list<double> values) {
  std::vector<Datum> all;
  for (const double value : values) all.push_back(Datum::of_number(value));
  return all;
}

std::vector<Datum> unusual_texts(bool are_short) {
  std::vector<Datum> texts{"",    "0",    "null", "false", R"({"A":1})", R"("q")",
                           " x ", "a\nb", "a\\b", "it's",  "a:b",        "\u00e9\u65e5\U0001F600"};
  for (const std::size_t bytes : {255U, 256U, 1000U, 4096U, 70'000U}) {
    if (are_short && bytes > kNodeValueBytesMax) return texts;
    texts.emplace_back(std::to_string(bytes).append(bytes, 'x').substr(0, bytes));
  }
  std::string wide;
  for (int i = 0; i < 1500; ++i) wide += "\u65e5";
  texts.emplace_back(std::move(wide));
  return texts;
}

std::vector<Datum> unusual_json() {
  const Datum one = Datum::of_number(1);
  std::vector<Datum> all = numbers({0, 0, -1, 1.5, 9'007'199'254'740'991});
  all.insert(all.end(), {Datum::of_boolean(false), Datum::of_boolean(true), Datum::of_list({}),
                         Datum::of_object({}), Datum::of_list({one, Datum::of_list({Datum()})}),
                         Datum::of_object({{"a", Datum::of_object({{"b", one}})}, {"c", Datum()}}),
                         Datum::of_object({{"value", one}}), Datum::of_object({{"length", one}})});
  return all;
}

// The end of a prefix is hard to compute after 0xFF, and a signed comparison puts 0x80 first.
std::vector<Datum> byte_keys() {
  std::vector<Datum> keys;
  for (const char* const key :
       {"a", "a\x7f", "a\x80", "a\xfe", "a\xfe\xff", "a\xff", "a\xffz", "a\xff\xff", "b", "\x80",
        "\x80\x80", "\xfe", "\xff", "\xff\xff", "\xff\xffz"}) {
    keys.emplace_back(from_raw_bytes(key));
  }
  return keys;
}

/// Nodes copy each argument into many messages, so none is large. The families of keys in which
/// stores differ have to be named.
void fit_to_nodes(const ContractTerms& contract, Pools& pools) {
  pools.has_long_lists = pools.puts_counters = false;
  std::erase_if(pools.unusual_values,
                [](const Datum& one) { return one.json().size() > kNodeValueBytesMax; });
  std::erase_if(pools.families, [&](const KeyFamily& family) {
    const bool is_usual =
        family.name == "plain" || family.name == "prefixes" || family.name == "numeric";
    return !is_usual && !contract.key_families.lists(family.name);
  });
}

}  // namespace

// Within a family, UTF-8 and UTF-16 give the same order.
const std::vector<KeyFamily>& key_families() {
  static const std::vector<KeyFamily> kFamilies{
      {"plain", {"a", "b", "c", "d", "e", "f", "g", "h"}},
      {"prefixes", {"a", "aa", "aaa", "ab", "abc", "b", "ba", "k1", "k10"}},
      {"numeric", {"0", "1", "01", "2", "10", "9", "-1", "1e3"}},
      {"reserved", {"constructor", "__proto__", "toString", "length", "undefined", "null", "a"}},
      {"case", {"a", "A", "ab", "Ab", "AB", "b", "B"}, true},
      {"separators",
       {"a", "a:b", "a/b", "a.b", "a!b", "a b", "a-b", "a_b", "a:", ":a", "a/", "a:b:c", "b"},
       true},
      // No key of any family is a folder of one of these.
      {"paths", {"x/a", "x/b", "x/y/a", "x/y/b", "x/y/z/a", "x/z/a", "xy/a", "y/x/a", "z"}, true},
      {"symbols",
       {"a*", "a%", "a?", "ab", "a+", "[a]", "a\\b", "a'b", "a\"b", "$&", "a%2Fb", "a,b", "a=b",
        "a#", "~"},
       true},
      {"unicode",
       {"\u00e9", "e\u0301", "e", "\u00ff", "a\u00ffb", "\u65e5", "\u65e5\u672c", "a\U0001F600",
        "a"},
       true},
      {"long",
       {"a", std::string(100, 'a'), std::string(100, 'a') + 'b', std::string(300, 'a'),
        std::string(300, 'a') + 'b'},
       true},
      {"empty", {"", "a", "b"}},
      {"binary",
       {"a", std::string("a\0", 2), std::string("a\0\0", 3), std::string("a\0b", 3),
        std::string(1, '\0'), "\x01", "a\n", "\x7f", "\u07ff"}},
      {"bytes", byte_keys()},
  };
  return kFamilies;
}

Pools pools_for(const TableOffer& offer) {
  const ContractTerms& contract = offer.contract;
  const Datum& named = contract.key_families;
  Pools pools{.moves_clock = offer.moves_clock};
  for (const KeyFamily& family : key_families()) {
    const bool is_default = named.is_null() && family.name != "empty" && family.name != "binary" &&
                            family.name != "bytes";
    if (is_default || family.name == "plain" || named.lists(family.name)) {
      pools.families.push_back(family);
    }
  }
  if (contract.has_number_keys) {
    pools.families = {{"plain", numbers({1, 2, 3, 4, 5, 6, 7, 8})},
                      {"number", numbers({0, 1, -1, 2, 10, 9, 100, 0.5, -20, 4'294'967'296})}};
  }
  if (offer.network && offer.network->is_real_time) {  // their protocol has only plain arguments
    pools.families.resize(1);
    pools.has_empty_lists = pools.has_long_lists = pools.has_repeats = pools.has_inverted_ranges =
        pools.puts_counters = false;
    return pools;
  }
  std::vector<Datum>& values = pools.unusual_values;
  if (contract.values == ValueType::kBytes) {
    values = {bytes_of(""), bytes_of("00"), bytes_of("fffe80"), bytes_of("0a000d"),
              bytes_of(std::string(10'000, 'e'))};
  } else if (contract.values == ValueType::kNumber) {
    values = numbers({0, -1, 4'294'967'296});  // no fraction: many such stores are counters
  } else {
    values = unusual_texts(offer.network.has_value());
  }
  if (contract.values == ValueType::kJson) {
    for (Datum& value : unusual_json()) values.push_back(std::move(value));
  }
  if (contract.stores_null) values.insert(values.end(), 3, Datum());
  if (offer.network) fit_to_nodes(contract, pools);
  add_dictionary(contract, pools);
  return pools;
}

std::size_t longest_value(const Pools& pools) {
  std::size_t longest = 0;
  for (const Datum& one : pools.unusual_values) longest = std::max(longest, model::bytes_in(one));
  return longest;
}

ValueType type_of(const Datum& value) {
  if (value.is_number()) return ValueType::kNumber;
  return value["$bytes"].is_text() ? ValueType::kBytes : ValueType::kText;
}

Datum plain_value(ValueType type, std::size_t n) {
  if (type == ValueType::kNumber) return Datum::of_number(static_cast<double>(n));
  const std::string digits = std::to_string(n);
  if (type != ValueType::kBytes) return {'v' + digits};
  std::string hex = "76";
  for (const char digit : digits) hex += {'3', digit};
  return bytes_of(std::move(hex));
}

bool is_plain(const Datum& datum) {
  if (datum.is_number()) return datum.number() >= 1 && datum.number() == std::trunc(datum.number());
  if (datum.is_object()) {
    const std::string& hex = datum["$bytes"].text();
    return hex.starts_with("763") && hex.back() <= '9';
  }
  const std::string_view text = datum.text();
  return !text.empty() && text[0] >= 'a' && text[0] <= 'z' &&
         text.find_first_not_of("0123456789", 1) == std::string_view::npos;
}

}  // namespace causalcheck
