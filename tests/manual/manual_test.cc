// What the manual says is true: each command of a page is run, in order and in one empty folder,
// and its exit code and output are compared. Run as `manual_test PAGE...`; `causalcheck` is what
// stands first in the PATH.
//
// A block "```cpp store.cc" is first written to that file, below where the last command was. Of a
// workflow ("```yaml") the lines that call `causalcheck fuzz` are run, for a second each. A block
// without a language, as the README has them, lists commands of a clone; those that call the
// program are run, for a second or 20 runs each, and must not break.
//
// Pages of the guide, and the README, run as in a project that has installed the libraries.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <regex>
#include <string>
#include <vector>

#include "tests/manual/manual_page.h"
#include "tests/program.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

std::vector<std::string>& pages() {
  static std::vector<std::string> given;
  return given;
}

bool& has_installed_package() {
  static bool given = false;
  return given;
}

/// A page may end in a part that builds C++. `--installed` runs that part in place of the first.
std::string part_to_run(const std::string& page) {
  const std::size_t at = page.find("<!-- The commands below need the installed C++ package. -->");
  if (at == std::string::npos) return page;
  std::string first = page.substr(0, at);
  if (!has_installed_package()) return first;
  std::erase_if(first, [](char c) { return c != '\n'; });  // keeps the numbers of lines
  return first + page.substr(at);
}

std::string read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    lines.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return lines;
}

bool starts_test_runner(const std::string& command) {
  return std::regex_search(
      command, std::regex("(^| )(node --test|pytest|build/release/examples/\\w+_test)( |$)"));
}

/// Test runners indent and mark the lines of a message, each version in its own way.
std::vector<std::string> without_runner_marks(std::vector<std::string> lines) {
  static const std::regex kMarks("^ *(# |ℹ |E )? *(\\w*Error: |Failed: )?");
  for (std::string& line : lines) line = std::regex_replace(line, kMarks, "");
  return lines;
}

/// Variables that replace a test's ten seconds of new seeds. One that is to fail ends early.
std::string fixed_budget(const ManualCommand& said) {
  if (said.exit_code != 0) return "CAUSALCHECK_SEED=1 CAUSALCHECK_RUNS=100000 ";
  for (const std::string& line : said.output) {
    if (line.starts_with("passes now")) return "CAUSALCHECK_RUNS=300 ";  // a seed skips those
  }
  return "CAUSALCHECK_SEED=1 CAUSALCHECK_RUNS=30 ";
}

class Manual : public testing::TestWithParam<std::string> {
 protected:
  /// Where the shell of the page is.
  [[nodiscard]] std::string here() {
    const std::string moved = folder_.read(".here");
    return moved.empty() ? folder_.path() : moved.substr(0, moved.size() - 1);
  }
  Ran run(const std::string& typed) {
    // As in a clone, where the program is one that was built there.
    static const std::regex kProgram("build/release/causalcheck|scripts/fuzz");
    static const std::regex kExamples("build/release/examples/");
    if (typed.starts_with("scripts/build ")) return {0};  // the test needs that target
    const std::string command = std::regex_replace(
        std::regex_replace(
            typed, kProgram,
            typed.find("scripts/fuzz") == std::string::npos ? "causalcheck" : "causalcheck fuzz"),
        kExamples, "'" CAUSALCHECK_BUILD_DIR "'/examples/");
    std::ofstream(folder_ / ".command") << exports_ << command << '\n';
    return run_in_shell("cd '" + here() + "' && unset GITHUB_ACTIONS && { . '" +
                        (folder_ / ".command") + "' ; } 2>&1 ; code=$? ; pwd > '" +
                        (folder_ / ".here") + "' ; exit $code");
  }
  /// Adds the flags with which the outcome depends neither on the machine's speed nor on a new
  /// seed.
  static std::string without_luck(const ManualCommand& said) {
    std::string command = said.command;
    if (starts_test_runner(command)) return fixed_budget(said) + command;
    const auto has = [&said](const char* pattern) {
      return std::regex_search(said.command, std::regex(pattern));
    };
    if (!has("(causalcheck |scripts/)fuzz ") || has("[|;]|&&|--every-interleaving")) return command;
    if (said.exit_code == 1 && !has("--shrink-time")) command += " --shrink-time 10m";
    if (said.exit_code == 1 && !has("--seed|--runs|--time")) command += " --time 10m";
    if (has("--time|exec:.*--runs") && !has("--seed")) command += " --seed 1";
    return command;
  }
  void expect(const ManualCommand& said) {
    const Ran ran = run(without_luck(said));
    const std::string place = GetParam() + ":" + std::to_string(said.line) + ": ";
    ASSERT_EQ(ran.exit_code, said.exit_code) << place << said.command << "\n" << ran.output;
    if (said.output.empty()) return;
    std::vector<std::string> expected = said.output;
    while (!expected.empty() && expected.back().empty()) expected.pop_back();
    const std::vector<std::string> lines = lines_of(ran.output);
    const std::size_t at =
        starts_test_runner(said.command)
            ? first_mismatch(without_runner_marks(expected), without_runner_marks(lines))
            : first_mismatch(expected, lines);
    EXPECT_EQ(at, expected.size())
        << place << said.command << "\nis said to print\n  "
        << (at < expected.size() ? expected[at] : "") << "\nand printed\n"
        << ran.output;
  }
  static std::string for_a_second(const std::string& command) {
    static const std::regex kTime("--time [0-9]+[a-z]+");
    static const std::regex kRuns("--runs [0-9]{3,}");
    return std::regex_replace(std::regex_replace(command, kTime, "--time 1s"), kRuns, "--runs 20");
  }
  /// Commands of a clone, one a line; what they print is shown elsewhere, if at all.
  std::size_t expect_verdicts(const ManualBlock& block) {
    std::size_t commands = 0;
    for (const std::string& line : lines_of(block.text)) {
      const bool is_program = line.starts_with("build/release/causalcheck ");
      const bool is_fuzz = line.starts_with("scripts/fuzz ") && line.find("# ") == line.npos;
      if (!is_program && !is_fuzz) continue;
      const Ran ran = run(for_a_second(line));
      // A second may be too short for a verdict.
      EXPECT_TRUE(ran.exit_code == 0 || ran.exit_code == 2) << line << "\n" << ran.output;
      ++commands;
    }
    return commands;
  }
  /// Lines that end in "# holds" or "# breaks". They are bounded by runs here. One that breaks
  /// stops at the violation, so it gets many.
  void expect_marked_verdicts(const std::string& page) {
    static const std::regex kMarked(" *(scripts/fuzz [^#]*)# (holds|breaks).*");
    static const std::regex kTime("--time [0-9]+[a-z]+");
    for (const std::string& line : lines_of(page)) {
      std::smatch match;
      if (!std::regex_match(line, match, kMarked)) continue;
      const bool breaks = match[2] == "breaks";
      const char* const budget =
          breaks ? "--seed 1 --runs 2000 --shrink-time 0" : "--seed 1 --runs 100";
      const Ran ran = run(std::regex_replace(match.str(1), kTime, budget));
      if (ran.exit_code == 4 && std::getenv("CAUSALCHECK_CI") == nullptr) {
        std::cout << "NOT RUN: a command whose server did not start; scripts/setup ci installs it\n"
                  << line << "\n"
                  << ran.output;
        continue;
      }
      EXPECT_EQ(ran.exit_code, breaks ? 1 : 0) << line << "\n" << ran.output;
    }
  }
  void expect_workflow(const ManualBlock& block) {
    static const std::regex kVariable(R"(\$\{\{ *([a-z._]+) *\}\})");
    for (const std::string& line : lines_of(block.text)) {
      const std::size_t at = line.find("causalcheck fuzz");
      if (at == std::string::npos) continue;
      const std::string command = for_a_second(std::regex_replace(line.substr(at), kVariable, "1"));
      ASSERT_NE(command.find("--time 1s"), command.npos) << "a job without an end: " << line;
      const Ran ran = run(command);
      // A second may be too short for a verdict.
      EXPECT_TRUE(ran.exit_code == 0 || ran.exit_code == 2) << command << "\n" << ran.output;
    }
  }
  void install_libraries() {
    std::filesystem::create_directory(folder_ / "node_modules");
    std::filesystem::copy(CAUSALCHECK_SOURCE_DIR "/libraries/node",
                          folder_ / "node_modules/causalcheck");
    exports_ = "CLONE='" CAUSALCHECK_SOURCE_DIR "'\n";
    exports_ += "export PYTHONPATH=\"$CLONE/libraries/python\" PYTHONDONTWRITEBYTECODE=1\n";
  }

  ScratchFolder folder_{};
  std::string exports_{};
};

TEST_P(Manual, SaysWhatHappens) {
  const std::string page = part_to_run(read(GetParam()));
  for (const char* name : {"fixtures", "libraries"}) {
    std::filesystem::create_symlink(std::filesystem::path(CAUSALCHECK_SOURCE_DIR) / name,
                                    folder_ / name);
  }
  if (GetParam().find("docs/guide/") != std::string::npos || GetParam().ends_with("README.md")) {
    install_libraries();
  }
  ASSERT_FALSE(page.empty()) << GetParam() << " is not there";
  std::size_t commands = 0;
  for (const ManualBlock& block : blocks_of(page)) {
    if (!block.file.empty()) {
      const std::filesystem::path path = std::filesystem::path(here()) / block.file;
      std::filesystem::create_directories(path.parent_path());
      std::ofstream(path, std::ios::binary) << block.text;
    } else if (block.language == "console") {
      for (const ManualCommand& command : commands_of(block)) {
        // After a `cd` that failed, the next commands would run somewhere else.
        ASSERT_NO_FATAL_FAILURE(expect(command));
        ++commands;
      }
    } else if (block.language == "yaml") {
      expect_workflow(block);
      ++commands;
    } else if (block.language.empty()) {
      commands += expect_verdicts(block);
    } else {
      // Whatever else is shown must not look like something to type.
      EXPECT_TRUE(block.text.find("causalcheck ") == std::string::npos || block.language == "text")
          << GetParam() << ":" << block.line << ": commands belong into a console block";
    }
  }
  EXPECT_GT(commands, 0U) << GetParam() << " has no command";
}

TEST_P(Manual, ServersGetTheirMarkedVerdicts) { expect_marked_verdicts(read(GetParam())); }

std::string test_name(const testing::TestParamInfo<std::string>& info) {
  std::string name = std::filesystem::path(info.param).stem().string();
  for (char& c : name) {
    if (c == '-' || c == '.') c = '_';
  }
  return name;
}

INSTANTIATE_TEST_SUITE_P(Page, Manual, testing::ValuesIn(pages()), test_name);

TEST(ManualPage, FindsBlocksFilesAndCommands) {
  const auto blocks = blocks_of(
      "text\n```cpp a/b.cc\nint x;\n```\n```console\n$ one  # exit 1\nout\n"
      "$ two \\\n  more\n```\n");
  ASSERT_EQ(blocks.size(), 2U);
  EXPECT_EQ(blocks[0].file, "a/b.cc");
  EXPECT_EQ(blocks[0].text, "int x;\n");
  const auto commands = commands_of(blocks[1]);
  ASSERT_EQ(commands.size(), 2U);
  EXPECT_EQ(commands[0].command, "one  ");
  EXPECT_EQ(commands[0].exit_code, 1);
  EXPECT_EQ(commands[0].output, std::vector<std::string>{"out"});
  EXPECT_EQ(commands[1].command, "two \\\n  more");
  EXPECT_EQ(commands[1].line, 8U);
}

TEST(ManualPage, IgnoresOnlyTheMarksOfTestRunners) {
  using Lines = std::vector<std::string>;
  EXPECT_EQ(without_runner_marks({"#   a  b", "  Error: c", "E   d", "Each # e"}),
            (Lines{"a  b", "c", "d", "Each # e"}));
}

TEST(ManualPage, TellsOutputThatIsNotAsSaid) {
  using Lines = std::vector<std::string>;
  EXPECT_EQ(first_mismatch({"a", "...", "c"}, {"a", "b", "b", "c"}), 3U);
  EXPECT_EQ(first_mismatch({"a", "...", "c"}, {"a", "b"}), 2U);
  EXPECT_EQ(first_mismatch({"a"}, {"a", "b"}), 0U);
  EXPECT_EQ(first_mismatch({"a", "..."}, {"a", "b"}), 2U);
  EXPECT_EQ(first_mismatch({"b"}, {"a"}), 0U);
  EXPECT_EQ(first_mismatch({"ran ... runs in ... s"}, Lines{"ran 5 runs in 0.1 s"}), 1U);
  EXPECT_EQ(first_mismatch({"ran ... runs"}, Lines{"ran 5 walks"}), 0U);
}

}  // namespace
}  // namespace causalcheck

int main(int argc, char** argv) {
  // The instances are made from the pages, so these are taken first.
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    if (argument == "--installed") causalcheck::has_installed_package() = true;
    if (argument.rfind("--", 0) != 0) causalcheck::pages().push_back(argument);
  }
  if (causalcheck::pages().empty()) {
    std::cerr << "usage: manual_test PAGE... [--installed] [--gtest_...]\n";
    return 3;
  }
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
