#include "harness/campaign/same_backend.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "harness/support/secrets.h"

namespace causalcheck {
namespace {

/// Names of interpreters, each with the name that stands for its language.
constexpr std::array<std::pair<std::string_view, std::string_view>, 10> kInterpreters{{
    {"python", "python"},
    {"pypy", "python"},
    {"node", "node"},
    {"nodejs", "node"},
    {"bun", "bun"},
    {"deno", "deno"},
    {"java", "java"},
    {"perl", "perl"},
    {"php", "php"},
    {"ruby", "ruby"},
}};

/// Words after which the name of a program follows; "run" is that of uv, poetry and the like.
constexpr std::array<std::string_view, 6> kBeforeProgram{"&&", "||", "|", "env", "exec", "run"};

/// The words of a shell command, without their quotes. Nothing is expanded.
std::vector<std::string> command_words(std::string_view command) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = 0;
  for (std::size_t at = 0; at < command.size(); ++at) {
    const char c = command[at];
    if (quote == 0 && (c == ' ' || c == '\t' || c == '\n')) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    if (c == '\\' && quote == 0 && at + 1 < command.size()) {
      words.back() += command[++at];
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote != 0 && c == quote) {
      quote = 0;
    } else {
      words.back() += c;
    }
  }
  return words;
}

/// Whether `suffix` is empty or a version, such as "3", "3.13t" or "-v20".
bool is_version_suffix(std::string_view suffix) {
  if (suffix.empty()) return true;
  if (suffix.starts_with('-')) suffix.remove_prefix(suffix.starts_with("-v") ? 2 : 1);
  const std::size_t letters = std::min(suffix.find_first_not_of("0123456789."), suffix.size());
  return letters > 0 && suffix.find_first_not_of("dmt", letters) == std::string_view::npos;
}

/// The language whose interpreter is at `path`, if it is one.
std::optional<std::string_view> language_of_program(std::string_view path) {
  const std::string_view file = path.substr(path.rfind('/') + 1);
  for (const auto& [name, language] : kInterpreters) {
    if (file.starts_with(name) && is_version_suffix(file.substr(name.size()))) return language;
  }
  return std::nullopt;
}

bool is_assignment(std::string_view word) {
  const std::size_t equals = word.find('=');
  return equals != std::string_view::npos && equals < word.find('/') && !word.starts_with('-');
}

/// The parts of `backend` that tell it from others.
std::vector<std::string> identity_of(std::string_view backend) {
  // An entry of an earlier version may hold a password.
  const std::string masked = mask_secrets(backend);
  const std::size_t command = masked.find(':') + 1;
  if (command == 0 || !takes_command(masked.substr(0, command - 1))) return {masked};
  std::vector<std::string> parts{masked.substr(0, command)};
  bool is_program = true;
  for (const std::string& word : command_words(masked.substr(command))) {
    const bool assigns = is_program && is_assignment(word);
    const auto language = is_program && !assigns ? language_of_program(word) : std::nullopt;
    parts.emplace_back(
        language.value_or(std::string_view(word).substr(word.starts_with("./") ? 2 : 0)));
    is_program = assigns || word.ends_with(';') || std::ranges::contains(kBeforeProgram, word);
  }
  return parts;
}

/// Whether `saved` is the path that `word` had in a checkout that has moved since.
bool is_moved_path(const std::string& saved, const std::string& word) {
  std::error_code error;
  if (!saved.starts_with('/') || !std::filesystem::is_regular_file(word, error)) return false;
  const std::string relative = std::filesystem::absolute(word, error)
                                   .lexically_relative(std::filesystem::current_path(error));
  return !error && saved.ends_with('/' + relative);
}

}  // namespace

bool is_same_backend(std::string_view one, std::string_view other) {
  return std::ranges::equal(identity_of(one), identity_of(other),
                            [](const std::string& saved, const std::string& word) {
                              return saved == word || is_moved_path(saved, word);
                            });
}

}  // namespace causalcheck
