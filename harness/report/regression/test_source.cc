#include "harness/report/regression/test_source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "checker/byte_keys.h"
#include "checker/visible.h"

namespace causalcheck {
namespace {

constexpr std::size_t kInlineValueBytesMax = 60;

std::uint32_t code_point_of(std::string_view sequence) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(sequence[i]); };
  if (sequence.size() == 1) return byte(0);
  std::uint32_t point = byte(0) & (0xFFU >> (sequence.size() + 1));
  for (std::size_t i = 1; i < sequence.size(); ++i) point = point << 6U | (byte(i) & 0x3FU);
  return point;
}

/// `text` in printable ASCII. Only in a literal do quotes and backslashes need escapes.
std::string ascii_of(std::string_view text, TestLanguage language, bool is_literal) {
  std::string out;
  while (!text.empty()) {
    if (const std::optional<unsigned char> byte = byte_at_start(text)) {
      text.remove_prefix(utf8_length(text));
      // In C++ a digit would continue the escape.
      const bool ends_literal = language == TestLanguage::kCpp && !text.empty() &&
                                std::isxdigit(static_cast<unsigned char>(text.front())) != 0;
      out += fmt::format("\\x{:02x}{}", *byte, ends_literal ? R"("")" : "");
      continue;
    }
    const std::size_t length = language == TestLanguage::kCpp ? 1 : utf8_length(text);
    const std::uint32_t point = length == 0 ? 0xFFFD : code_point_of(text.substr(0, length));
    if (point == '\n') {
      out += "\\n";
    } else if (point >= ' ' && point <= '~') {
      if (is_literal && (point == '"' || point == '\\')) out += '\\';
      out += text.front();
    } else if (language == TestLanguage::kCpp) {
      out += fmt::format("\\{:03o}", point);
    } else if (point <= 0xFFFF) {
      out += fmt::format("\\u{:04x}", point);
    } else {
      out += language == TestLanguage::kNode ? fmt::format("\\u{{{:x}}}", point)
                                             : fmt::format("\\U{:08x}", point);
    }
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

std::string how_to_run(const TestOutline& outline, TestLanguage language) {
  if (language == TestLanguage::kNode)
    return fmt::format("Run it with `node{} --test FILE`,", outline.loaders);
  if (language == TestLanguage::kPython) return "Run it with `pytest FILE`,";
  if (!outline.store.maker.empty()) return "Include it at the end of your test's file, and run it";
  if (!outline.is_direct()) return "Link it with gtest_main, and run it";
  return outline.store.given == "api"
             ? "Link it with your main, gtest and causalcheck::checker, and run it"
             : "Link it with your main and gtest, in place of our libraries, and run it";
}

}  // namespace

std::string string_literal(std::string_view text, TestLanguage language) {
  const std::string literal = '"' + ascii_of(text, language, true) + '"';
  const bool needs_length = language == TestLanguage::kCpp && text.find('\0') != text.npos;
  return needs_length ? fmt::format("std::string({}, {})", literal, text.size()) : literal;
}

std::string list_literal(const std::vector<std::string>& texts, TestLanguage language) {
  std::vector<std::string> literals;
  literals.reserve(texts.size());
  for (const std::string& text : texts) literals.push_back(string_literal(text, language));
  return fmt::format("[{}]", fmt::join(literals, ", "));
}

std::string options_literal(const TestOutline& outline, TestLanguage language) {
  std::vector<std::string> members;
  members.reserve(outline.options.size());
  for (const auto& [name, choice] : outline.options) {
    members.push_back(
        fmt::format(fmt::runtime(language == TestLanguage::kCpp ? "{{{}, {}}}" : "{}: {}"),
                    string_literal(name, language), choice));
  }
  return fmt::format("{{{}}}", fmt::join(members, ", "));
}

std::string helpers_for(
    const std::string& code,
    std::initializer_list<std::pair<std::string_view, std::string_view>> helpers) {
  std::string text;
  for (const auto& [name, definition] : helpers) {
    if (code.contains(std::string(name) + '(')) text += definition;
  }
  return text;
}

std::string opening_comment(const TestOutline& outline, TestLanguage language) {
  std::vector<std::string> lines{
      fmt::format("A regression test, written by CausalCheck. {}", how_to_run(outline, language)),
      "in the folder and with the environment of the campaign.",
      "  found with: " + ascii_of(outline.backend, language, false),
      "  " + ascii_of(outline.failure, language, false)};
  if (!outline.is_direct()) {
    lines.push_back("It replays the saved run, because the failure needs " + outline.needs + '.');
    lines.emplace_back("If you move that run's folder, change its path below.");
  } else if (outline.rounds > 1) {
    lines.emplace_back("The failure depends on timing, so the calls are repeated.");
  }
  std::string text;
  for (const std::string& line : lines) {
    // In C++ a backslash would continue the comment.
    const bool continues = line.substr(0, line.find_last_not_of(' ') + 1).ends_with('\\');
    text += (language == TestLanguage::kPython ? "# " : "// ") + line + (continues ? ".\n" : "\n");
  }
  return text;
}

std::string ValueNames::of(const std::string& value) {
  if (value.size() <= kInlineValueBytesMax) return string_literal(value, language_);
  if (std::ranges::count(long_values_, value) == 0) long_values_.push_back(value);
  return fmt::format("VALUE_{}", std::ranges::find(long_values_, value) - long_values_.begin() + 1);
}

std::string ValueNames::definitions() const {
  constexpr std::array kDefinitionIn{"const VALUE_{} = {};\n", "VALUE_{} = {}\n",
                                     "const std::string VALUE_{} = {};\n"};
  std::string text;
  for (std::size_t i = 0; i < long_values_.size(); ++i) {
    text += fmt::format(fmt::runtime(kDefinitionIn[static_cast<std::size_t>(language_)]), i + 1,
                        string_literal(long_values_[i], language_));
  }
  return text;
}

}  // namespace causalcheck
