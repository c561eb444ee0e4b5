#include "harness/cli/options/values.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {

ValueCheck whole_number(std::uint64_t low, std::uint64_t high) {
  return [low, high](const std::string& text) -> std::string {
    const Attempt<std::uint64_t> number = parse_number(text, "this");
    if (number && *number >= low && *number <= high) return {};
    return fmt::format("{} is not in range {} to {}", text, low, high);
  };
}

ValueCheck one_of(std::vector<std::string> words) {
  return [words = std::move(words)](const std::string& word) -> std::string {
    if (std::ranges::contains(words, word)) return {};
    return knows_not(words, word);
  };
}

std::string knows_not(const std::vector<std::string>& words, std::string_view word) {
  std::string known;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i > 0) known += i + 1 == words.size() ? " and " : ", ";
    known += words[i];
  }
  return fmt::format("knows {}, not \"{}\"{}", known, word, did_you_mean(word, words, '"'));
}

void add_path(CLI::App& command, const std::string& name, std::string& path,
              const std::string& help) {
  command.add_option(name, path, help)->required()->type_name("PATH");
}

}  // namespace causalcheck::cli
