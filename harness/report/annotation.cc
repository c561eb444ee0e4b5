#include "harness/report/annotation.h"

#include <cctype>
#include <cstdio>
#include <cstdlib>

namespace causalcheck {
namespace {

// The runner takes a line apart at these (its "workflow commands").
void append_escaped(std::string& out, std::string_view text, std::string_view special) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (!special.contains(c)) {
      out += c;
    } else {
      out += '%';
      out += kHex[byte >> 4U];
      out += kHex[byte & 15U];
    }
  }
}

constexpr std::string_view kInMessage = "%\r\n";
constexpr std::string_view kInProperty = "%\r\n:,";

/// Whether `rest` begins with "::NAME...::" on one line.
bool begins_with_command(std::string_view rest) {
  if (!rest.starts_with("::") || rest.size() < 3) return false;
  return std::isalpha(static_cast<unsigned char>(rest[2])) != 0 &&
         rest.substr(0, rest.find_first_of("\r\n")).find("::", 2) != std::string_view::npos;
}

}  // namespace

bool in_github_actions() {
  const char* set = std::getenv("GITHUB_ACTIONS");
  return set != nullptr && std::string_view(set) == "true";
}

std::string annotation(AnnotationLevel level, std::string_view title, std::string_view message,
                       const SourcePlace& place) {
  std::string line = level == AnnotationLevel::kError ? "::error " : "::warning ";
  if (!place.file.empty()) {
    line += "file=";
    append_escaped(line, place.file, kInProperty);
    line += ",line=" + std::to_string(place.line) + ",";
  }
  line += "title=";
  append_escaped(line, title, kInProperty);
  line += "::";
  append_escaped(line, message, kInMessage);
  // A test runner may put a prefix before the line, which makes it ordinary text.
  return ':' + without_ci_commands(std::string_view(line).substr(1)) + '\n';
}

std::string without_ci_commands(std::string_view text, bool is_json) {
  std::string safe;
  safe.reserve(text.size());
  bool is_blank = true;  // the line so far; GitHub also skips the spaces of Unicode
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (is_blank && begins_with_command(text.substr(at))) safe += '\\';
    // The second is that of Azure Pipelines, and the third that of TeamCity.
    if (c == '[' &&
        (safe.ends_with("##") || safe.ends_with("##vso") || safe.ends_with("##teamcity"))) {
      safe += is_json ? "\\u005b" : "\\[";
    } else {
      safe += c;
    }
    is_blank = c == '\n' || c == '\r' || (is_blank && (c <= ' ' || c > '~'));
  }
  return safe;
}

void print_to_stderr(std::string_view text) {
  const std::string safe = without_ci_commands(text);
  std::fwrite(safe.data(), 1, safe.size(), stderr);
}

}  // namespace causalcheck
