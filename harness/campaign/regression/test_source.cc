#include "harness/campaign/regression/test_source.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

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
    const std::size_t length = utf8_length(text);
    const std::uint32_t point = length == 0 ? 0xFFFD : code_point_of(text.substr(0, length));
    if (point == '\n') {
      out += "\\n";
    } else if (point >= ' ' && point <= '~') {
      if (is_literal && (point == '"' || point == '\\')) out += '\\';
      out += text.front();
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

}  // namespace

std::string string_literal(std::string_view text, TestLanguage language) {
  return '"' + ascii_of(text, language, true) + '"';
}

std::string list_literal(const std::vector<std::string>& texts, TestLanguage language) {
  std::vector<std::string> literals;
  literals.reserve(texts.size());
  for (const std::string& text : texts) literals.push_back(string_literal(text, language));
  return fmt::format("[{}]", fmt::join(literals, ", "));
}

std::string opening_comment(const TestOutline& outline, TestLanguage language) {
  const bool is_node = language == TestLanguage::kNode;
  std::vector<std::string> lines{
      fmt::format("A regression test, written by CausalCheck. Run it with `{} FILE`,",
                  is_node ? "node --test" : "pytest"),
      "in the folder and with the environment of the campaign.",
      "  found with: " + ascii_of(outline.backend, language, false),
      "  " + ascii_of(outline.failure, language, false)};
  if (outline.stages.empty()) {
    lines.push_back("It replays the saved run, because the failure needs " + outline.needs + '.');
    lines.emplace_back("If you move that run's folder, change its path below.");
  } else if (outline.rounds > 1) {
    lines.emplace_back("The failure depends on timing, so the calls are repeated.");
  }
  std::string text;
  for (const std::string& line : lines) text += (is_node ? "// " : "# ") + line + '\n';
  return text;
}

std::vector<std::string> clients_in(const CallStage& stage) {
  std::vector<std::string> clients;
  for (const DirectCall& call : stage) {
    if (std::ranges::count(clients, call.client) == 0) clients.push_back(call.client);
  }
  return clients;
}

std::vector<std::string> clients_in(const std::vector<CallStage>& stages) {
  CallStage all;
  for (const CallStage& stage : stages) all.insert(all.end(), stage.begin(), stage.end());
  std::vector<std::string> clients = clients_in(all);
  std::erase(clients, std::string());
  return clients;
}

std::string variable_of(std::string_view client) {
  std::string name = "client_";
  for (const char c : client) {
    const auto byte = static_cast<unsigned char>(c);
    name += std::isalnum(byte) != 0 ? static_cast<char>(std::tolower(byte)) : '_';
  }
  return name;
}

std::string ValueNames::of(const std::optional<std::string>& value) {
  if (!value) return language_ == TestLanguage::kNode ? "null" : "None";
  if (value->size() <= kInlineValueBytesMax) return string_literal(*value, language_);
  if (std::ranges::count(long_values_, *value) == 0) long_values_.push_back(*value);
  return fmt::format("VALUE_{}",
                     std::ranges::find(long_values_, *value) - long_values_.begin() + 1);
}

std::string ValueNames::definitions() const {
  std::string text;
  for (std::size_t i = 0; i < long_values_.size(); ++i) {
    const std::string literal = string_literal(long_values_[i], language_);
    text += language_ == TestLanguage::kNode ? fmt::format("const VALUE_{} = {};\n", i + 1, literal)
                                             : fmt::format("VALUE_{} = {}\n", i + 1, literal);
  }
  return text;
}

}  // namespace causalcheck
