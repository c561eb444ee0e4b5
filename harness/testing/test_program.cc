#include "harness/testing/test_program.h"

#include <dlfcn.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "harness/support/secrets.h"
#include "harness/support/text/shell_word.h"
#include "harness/testing/backend_test.h"

namespace causalcheck {
namespace {

constexpr std::string_view kFilterFlag = "--gtest_filter=";

/// GoogleTest's own copy lacks what `main` has removed before.
std::vector<std::string> all_arguments() {
  std::ifstream line("/proc/self/cmdline");
  std::vector<std::string> words;
  std::string word;
  std::getline(line, word, '\0');
  while (std::getline(line, word, '\0')) words.push_back(word);
  return words;
}

std::vector<std::string> user_arguments() {
  std::vector<std::string> words = all_arguments();
  std::erase_if(words, [](const std::string& word) { return word.starts_with("--gtest_"); });
  return words;
}

std::string filter_argument(const std::string& filter) {
  return ' ' + std::string(kFilterFlag) + shell_word(filter);
}

/// `word` with "." for the directory `start`, where a path begins with that.
std::string relative_argument(std::string word, const std::string& start) {
  const std::size_t at = word.starts_with('-') ? word.find('=') + 1 : 0;
  if ((word + '/').compare(at, start.size() + 1, start + '/') == 0)
    word.replace(at, start.size(), ".");
  return word;
}

}  // namespace

std::vector<std::string> linked_sanitizers() {
  std::vector<std::string> names;
  for (const auto& [name, symbol] : {std::pair{"address", "__asan_init"},
                                     {"thread", "__tsan_init"},
                                     {"memory", "__msan_init"},
                                     {"undefined", "__ubsan_handle_add_overflow"}}) {
    if (::dlsym(RTLD_DEFAULT, symbol) != nullptr) names.emplace_back(name);
  }
  return names;
}

std::vector<std::string> build_of_program(const std::string& start) {
  std::vector<std::string> words;
  for (const std::string& name : linked_sanitizers()) words.push_back("-fsanitize=" + name);
  for (const std::string& word : user_arguments())
    words.push_back(scrub_secrets(relative_argument(word, start)));
  return words;
}

std::string test_command(const std::string& test) {
  std::string command = program_word();
  for (const std::string& word : user_arguments()) command += ' ' + shell_word(scrub_secrets(word));
  return command + filter_argument(filter_for_test(test));
}

std::string movable_test_command(const std::string& test, const std::string& start) {
  std::error_code error;
  const std::string program = std::filesystem::relative("/proc/self/exe", start, error).string();
  if (error || program.empty()) return test_command(test);
  std::string command = shell_word(program.starts_with("../") ? program : "./" + program);
  for (const std::string& word : user_arguments()) {
    command += ' ' + shell_word(scrub_secrets(relative_argument(word, start)));
  }
  if (test.contains("DISABLED_")) command += " --gtest_also_run_disabled_tests";
  return command + filter_argument(filter_for_test(test));
}

std::string filter_for_test(std::string test) {
  std::ranges::replace_if(
      test, [](char c) { return c == '-' || c == ':' || c == '*'; }, '?');
  return test;
}

void refuse_other_test(const std::string& test) {
  for (const std::string& word : all_arguments()) {
    if (!word.starts_with(kFilterFlag) || word.substr(kFilterFlag.size()) == filter_for_test(test))
      continue;
    fmt::print(stderr,
               "the store's process got {}, but ran {}. Let main set GoogleTest's filter before "
               "InitGoogleTest, so that the flag overrides it\n",
               word, test);
    std::_Exit(EXIT_FAILURE);
  }
}

std::string child_test_command(const std::string& test, const std::string& start) {
  return filtered_tests_command(filter_for_test(test), start);
}

std::string filtered_tests_command(const std::string& filter, const std::string& start) {
  std::string command = program_word();
  // A debugger may be put before the command, so that has to be a single one.
  if (std::error_code ignored; !std::filesystem::equivalent(start, ".", ignored)) {
    command.insert(0, R"(/bin/sh -c 'cd "$0" && exec "$@"' )" + shell_word(start) + ' ');
  }
  for (const std::string& word : user_arguments()) command += ' ' + shell_word(word);
  return command + filter_argument(filter) + " --gtest_also_run_disabled_tests";
}

std::string root_of_test_program(const std::string& start, const std::string& file) {
  using Path = std::filesystem::path;
  std::error_code ignored;
  for (Path folder : {Path(start), (start / Path(file)).lexically_normal().parent_path()}) {
    for (; folder.has_relative_path(); folder = folder.parent_path()) {
      if (is_directory(folder / "causalcheck-corpus", ignored)) return folder;
      if (exists(folder / ".git", ignored)) break;
    }
  }
  return start;
}

}  // namespace causalcheck
