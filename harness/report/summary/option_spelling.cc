#include "harness/report/summary/option_spelling.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>

#include "checker/declaration.h"
#include "harness/workload/plan/fault_kind.h"

namespace causalcheck {
namespace {

enum class OptionType : std::uint8_t { kSwitch, kNumber, kSeconds, kTexts, kFaults, kClaims };
enum class NameCase : std::uint8_t { kSnake, kCamel, kPascal };

struct TestOptionRow {
  std::string_view flag;
  OptionType type;
};
constexpr std::array<TestOptionRow, 10> kTestOptionRows{{
    {"time", OptionType::kSeconds},
    {"call-timeout", OptionType::kSeconds},
    {"runs", OptionType::kNumber},
    {"clients", OptionType::kNumber},
    {"faults", OptionType::kFaults},
    {"claim", OptionType::kClaims},
    {"untested", OptionType::kTexts},
    {"disposable", OptionType::kSwitch},
    {"strict", OptionType::kSwitch},
    {"simulate", OptionType::kSwitch},
}};

/// Patterns for fmt. In those of lists and items, {1} is the type, and {2} the item in Pascal case.
struct OptionSyntax {
  std::string_view language;
  NameCase names;
  std::string_view set, turn_on, seconds, list, text, constant;
  std::array<std::string_view, 3> types;  // of texts, faults and claims
};
// clang-format off
constexpr std::array<OptionSyntax, 5> kOptionSyntaxes{{
    {"node", NameCase::kCamel, "{}: {}", "{}: true", "'{}s'", "[{0}]", "'{0}'", "'{0}'", {}},
    {"python", NameCase::kSnake, "{}={}", "{}=True", "\"{}s\"", "[{0}]", "\"{0}\"", "\"{0}\"", {}},
    {"go", NameCase::kPascal, "{}: {}", "{}: true", "{} * time.Second", "[]{1}{{{0}}}", "\"{0}\"",
     "\"{0}\"", {"string", "causalcheck.Fault", "causalcheck.Claim"}},
    {"rust", NameCase::kSnake, ".{}({})", ".{}()", "Duration::from_secs({})", "&[{0}]", "\"{0}\"",
     "{1}::{2}", {"", "Fault", "Claim"}},
    {"cpp", NameCase::kSnake, ".{} = {}", ".{} = true", "std::chrono::seconds({})", "{{{0}}}",
     "\"{0}\"", "causalcheck::{1}::k{2}", {"", "FaultKind", "Guarantee"}},
}};
// clang-format on

std::string in_name_case(NameCase wanted, std::string_view words) {
  std::string name;
  bool is_upper = wanted == NameCase::kPascal;
  for (const char c : words) {
    if (c != '-') {
      name += is_upper ? static_cast<char>(std::toupper(static_cast<unsigned char>(c))) : c;
    } else if (wanted == NameCase::kSnake) {
      name += '_';
    }
    is_upper = c == '-' && wanted != NameCase::kSnake;
  }
  return name;
}

std::string spell_option_value(const OptionSyntax& syntax, OptionType type,
                               std::vector<std::string> values) {
  if (type == OptionType::kNumber) return values.front();
  if (type == OptionType::kSeconds) {
    return fmt::format(fmt::runtime(syntax.seconds), values[0].substr(0, values[0].find('s')));
  }
  const bool is_text = type == OptionType::kTexts;
  const std::string_view of = syntax.types[is_text ? 0 : type == OptionType::kFaults ? 1 : 2];
  for (std::string& value : values) {
    value = fmt::format(fmt::runtime(is_text ? syntax.text : syntax.constant), value, of,
                        in_name_case(NameCase::kPascal, value));
  }
  return fmt::format(fmt::runtime(syntax.list), fmt::format("{}", fmt::join(values, ", ")), of);
}

bool is_value_of_option(OptionType type, std::string_view word) {
  const std::size_t digits = std::min(word.find_first_not_of("0123456789"), word.size());
  if (type == OptionType::kNumber) return digits > 0 && digits == word.size();
  if (type == OptionType::kSeconds) return digits > 0 && word.substr(digits) == "s";
  if (type == OptionType::kFaults) return parse_fault_kind(word).has_value();
  return type == OptionType::kClaims && parse_guarantee(word).has_value();
}

std::string flag_word_at(const std::string& text, std::size_t at) {
  return text.substr(at, text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-", at) - at);
}

}  // namespace

std::string spell_option(std::string_view language, std::string_view flag,
                         const std::vector<std::string>& values) {
  const auto syntax = std::ranges::find(kOptionSyntaxes, language, &OptionSyntax::language);
  const auto row = std::ranges::find(kTestOptionRows, flag, &TestOptionRow::flag);
  if (syntax == kOptionSyntaxes.end() || row == kTestOptionRows.end()) {
    return fmt::format("--{}{}{}", flag, values.empty() ? "" : " ", fmt::join(values, ","));
  }
  const std::string name = in_name_case(syntax->names, flag == "claim" ? "claims" : flag);
  const bool is_in_limits = language == "cpp" && flag == "call-timeout";
  if (row->type == OptionType::kSwitch) return fmt::format(fmt::runtime(syntax->turn_on), name);
  if (values.empty()) return (is_in_limits ? "the option limits." : "the option ") + name;
  const std::string code =
      fmt::format(fmt::runtime(syntax->set), name, spell_option_value(*syntax, row->type, values));
  return is_in_limits ? ".limits = {" + code + '}' : code;
}

std::string spell_contract_field(std::string_view language, std::string_view field,
                                 const Datum& value) {
  const auto known = std::ranges::find(kOptionSyntaxes, language, &OptionSyntax::language);
  const OptionSyntax& syntax = known == kOptionSyntaxes.end() ? kOptionSyntaxes.front() : *known;
  std::vector<std::string> words;
  for (const Datum& word : value.items()) words.push_back(word.text());
  std::string code = value.is_list()   ? spell_option_value(syntax, OptionType::kTexts, words)
                     : value.is_text() ? fmt::format(fmt::runtime(syntax.text), value.text())
                                       : value.json();
  const std::string name = in_name_case(NameCase::kPascal, field);
  const bool is_all_atomic = field == "atomic" && value.is_boolean();
  if (language == "python") {
    return fmt::format(R"("{}": {})", field,
                       value.is_boolean() ? in_name_case(NameCase::kPascal, code) : code);
  }
  if (language == "go") {
    if (value.is_boolean()) code = is_all_atomic ? "[]string{}" : "causalcheck.Bool(" + code + ')';
    return name + ": " + code;
  }
  if (language == "rust") {
    if (value.is_text())
      code = (field == "queue" ? "QueueOrder" : name) +
             "::" + in_name_case(NameCase::kPascal, value.text());
    return fmt::format(".{}({})", is_all_atomic ? "all_atomic" : field, code);
  }
  return language == "cpp" ? fmt::format(R"(.contract("{}", {}))", field, code)
                           : fmt::format("{}: {}", field, code);
}

std::string with_test_options(std::string_view language, std::string advice) {
  for (std::size_t at = advice.find("--"); at != std::string::npos;
       at = advice.find("--", at + 1)) {
    const std::string flag = flag_word_at(advice, at + 2);
    const auto row = std::ranges::find(kTestOptionRows, flag, &TestOptionRow::flag);
    const bool begins_word = at == 0 || advice[at - 1] == ' ' || advice[at - 1] == '(';
    if (row == kTestOptionRows.end() || !begins_word) continue;
    std::size_t end = at + 2 + flag.size();
    std::vector<std::string> values;
    while (end < advice.size() && advice[end] == (values.empty() ? ' ' : ',')) {
      const std::string word = flag_word_at(advice, end + 1);
      if (!is_value_of_option(row->type, word)) break;
      end += 1 + values.emplace_back(word).size();
    }
    advice.replace(at, end - at, spell_option(language, flag, values));
  }
  return advice;
}

}  // namespace causalcheck
