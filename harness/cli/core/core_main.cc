// The core program: CMakeLists.txt beside this file says what it is.

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "harness/cli/core/full_program.h"
#include "harness/cli/output.h"
#include "harness/cli/program.h"

namespace causalcheck::cli {
namespace {

std::vector<std::string> typed_words;  // the command line without the program's name

constexpr std::array<std::string_view, 13> kCommandsLeftOut{
    "backends", "check", "clocks", "doctor",   "explain",  "export", "manual-pages",
    "merge",    "proxy", "report", "scenario", "selftest", "serve"};
constexpr std::array<std::string_view, 5> kFlagsLeftOut{"--every-interleaving", "--resume",
                                                        "--shard", "s3://", "--corpus=s3://"};

/// Whether the command line shows that the full program is needed. The command then begins there,
/// before it has started a backend, read a pipe or printed anything.
bool needs_full_program() {
  if (typed_words.empty()) return false;
  const std::string& command = typed_words.front();
  if (command == "complete") return false;
  const auto asks_for_help = [](const std::string& word) {
    return word == "--help" || word == "-h";
  };
  if (std::ranges::any_of(typed_words, asks_for_help)) return false;
  if (std::ranges::count(kCommandsLeftOut, command) > 0) return true;
  return std::ranges::any_of(typed_words, [&command](const std::string& word) {
    // A saved run may name any backend, and a pipe can be read only once.
    if (command == "replay" && (word == "-" || word.starts_with("/dev/"))) return true;
    return std::ranges::any_of(kFlagsLeftOut,
                               [&word](auto flag) { return word.starts_with(flag); });
  });
}

}  // namespace
}  // namespace causalcheck::cli

void causalcheck_run_full_program() {
  namespace cli = causalcheck::cli;
  std::vector<std::string> words{CAUSALCHECK_BUILD_THE_REST, CAUSALCHECK_CMAKE,
                                 CAUSALCHECK_BUILD_FOLDER};
  words.insert(words.end(), cli::typed_words.begin(), cli::typed_words.end());
  std::vector<char*> arguments(words.size() + 1, nullptr);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  ::execv(arguments.front(), arguments.data());
  const std::string why = std::generic_category().message(errno);
  const cli::ExitCode code = cli::refuse("this command needs the full program, but " +
                                             words.front() + " cannot be run to build it: " + why +
                                             ". In a clone, run scripts/build release causalcheck",
                                         cli::ExitCode::kInternal);
  std::_Exit(static_cast<int>(cli::finish_output(code)));
}

int main(int argc, char** argv) {
  namespace cli = causalcheck::cli;
  cli::typed_words.assign(argv + std::min(argc, 1), argv + argc);
  if (cli::needs_full_program()) causalcheck_run_full_program();
  return cli::run_program(argc, argv);
}
