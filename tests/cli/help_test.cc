// How the program is asked, and what it says to whom.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class Asked : public ProgramTest {
 protected:
  nlohmann::json json(const std::string& arguments) {
    return nlohmann::json::parse(run(arguments, "2>/dev/null").output);
  }
  /// A saved run that breaks.
  std::string broken_run() {
    EXPECT_EQ(run("fuzz planted:stale-follower --seed 7 --events 20 --shrink-time 0").exit_code, 1);
    return "causalcheck-out/planted_stale-follower-7";
  }
};

TEST_F(Asked, HelpAndVersionAreThereUnderTheirUsualNames) {
  EXPECT_EQ(run("help").output, run("--help").output);
  EXPECT_EQ(run("help fuzz").output, run("fuzz --help").output);
  EXPECT_THAT(run("help fuz").output, HasSubstr("did you mean 'fuzz'?"));
  const std::string version = run("--version").output;
  EXPECT_THAT(version, testing::MatchesRegex("[0-9]+\\.[0-9]+\\.[0-9]+\ncommit [^\n]+\n"));
  EXPECT_EQ(run("version").output, version);
  EXPECT_EQ(run("-V").output, version);
}

TEST_F(Asked, HelpFitsEightyColumnsAndHasNoWordsOfTheLibrary) {
  for (const std::string command : {"", "backends", "check", "clocks", "doctor", "explain",
                                    "export", "fuzz", "help", "new-adapter", "proxy", "replay",
                                    "report", "scenario", "selftest", "serve", "test", "version"}) {
    const Ran help = run(command + " --help");
    EXPECT_EQ(help.exit_code, 0);
    std::istringstream lines(help.output);
    for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80U) << line;
    for (const char* word : {"UINT", "Excludes", "REQUIRED", " in [", "TEXT:"}) {
      EXPECT_THAT(help.output, Not(HasSubstr(word))) << command;
    }
  }
  EXPECT_THAT(run("--help").output, Not(HasSubstr("\n  child ")));
  EXPECT_EQ(run("child --help").exit_code, 0) << "it is there all the same";
}

TEST_F(Asked, AWrongWordBringsTheNearestOne) {
  write("run.jsonl", "");
  for (const auto& [arguments, meant] : {std::pair("fuzz memory --faults delya", "delay"),
                                         std::pair("fuzz memory --faults hevy", "heavy"),
                                         std::pair("fuzz memory --claim causl", "causal"),
                                         std::pair("fuzz memory --level casual", "causal"),
                                         std::pair("fuzz 'memory?raeds=feed'", "reads"),
                                         std::pair("fuzz 'memory?reads=fed'", "feed"),
                                         std::pair("selftest --only two-winers", "two-winners"),
                                         std::pair("fuzz planted:stale-folower", "stale-follower"),
                                         std::pair("check run.jsonl --reads lastest", "latest")}) {
    const Ran ran = run(arguments);
    EXPECT_EQ(ran.exit_code, 3) << arguments;
    EXPECT_THAT(ran.output,
                testing::ContainsRegex(std::string("did you mean ['\"]") + meant + "['\"]\\?"));
  }
  EXPECT_THAT(run("fuzz memory --faults earthquake").output, Not(HasSubstr("did you mean")));
}

TEST_F(Asked, AMinusIsStandardOutputForAnyFile) {
  const std::string saved = broken_run();
  EXPECT_THAT(run("report " + saved + " -o -", "2>/dev/null").output,
              AllOf(StartsWith("<!DOCTYPE html>"), EndsWith("</html>\n")));
  EXPECT_THAT(run("report " + saved + " --svg -", "2>/dev/null").output,
              AllOf(StartsWith("<svg"), EndsWith("</svg>\n")));
  EXPECT_EQ(run("export " + saved + " -o -").output, run("export " + saved).output);
  EXPECT_THAT(run("fuzz memory --seed 1 --junit -", "2>/dev/null").output,
              AllOf(StartsWith("<?xml"), EndsWith("</testsuites>\n")));
  const std::string history = run("fuzz memory --seed 1 --history -", "2>/dev/null").output;
  write("held.jsonl", history);
  EXPECT_EQ(run("check held.jsonl").exit_code, 0);
  EXPECT_FALSE(std::filesystem::exists(folder_ / "-"));
  const Ran both = run("fuzz memory --seed 1 --junit - --history -");
  EXPECT_EQ(both.exit_code, 3);
  EXPECT_THAT(both.output, HasSubstr("both want standard output"));
}

TEST_F(Asked, AnOutputFileHasOneNameAndTheOldOnesStay) {
  const std::string saved = broken_run();
  for (const std::string flag : {"-o ", "--output ", "--out "}) {
    EXPECT_EQ(run("export " + saved + " " + flag + "a.log").exit_code, 0) << flag;
    EXPECT_THAT(read("a.log"), Not(testing::IsEmpty()));
    std::filesystem::remove(folder_ / "a.log");
  }
}

TEST_F(Asked, ASavedRunIsTakenWhereAHistoryIs) {
  const std::string saved = broken_run();
  EXPECT_EQ(run("export " + saved).output, run("export " + saved + "/history.jsonl").output);
  EXPECT_EQ(run("clocks " + saved).output, run("clocks " + saved + "/history.jsonl").output);
}

TEST_F(Asked, SeveralFilesAreJudgedAndTheWorstCounts) {
  const std::string broken = broken_run() + "/history.jsonl";
  ASSERT_EQ(run("fuzz memory --seed 1 --history held.jsonl").exit_code, 0);
  const Ran all = run("check held.jsonl " + broken + " none.jsonl");
  EXPECT_EQ(all.exit_code, 1) << all.output;
  EXPECT_THAT(all.output, HasSubstr("3 files: 1 hold, 1 break, 0 unknown, 1 not read\n"));
  EXPECT_EQ(run("check held.jsonl none.jsonl").exit_code, 3);
  EXPECT_EQ(run("check held.jsonl held.jsonl").exit_code, 0);
  const auto told = json("check --json held.jsonl " + broken);
  EXPECT_EQ(told.at("verdict"), "breaks");
  EXPECT_EQ(told.at("files").at(0).at("verdict"), "holds");
  EXPECT_EQ(told.at("files").at(1).at("path"), broken);
}

TEST_F(Asked, EveryJsonObjectNamesItsFormatAndTheProgram) {
  const std::string saved = broken_run();
  for (const std::string& arguments :
       {"check " + saved, "explain " + saved, "clocks " + saved, "replay " + saved,
        std::string("fuzz memory --seed 1"), std::string("backends"),
        std::string("doctor memory --check payloads"), std::string("fuzz nosuch"),
        std::string("fuzz memory --nosuch"), std::string("nosuch"), std::string("check none.jsonl"),
        std::string("fuzz memory --clients many")}) {
    const auto told = json(arguments + " --json");
    EXPECT_EQ(told.at("format"), 1) << arguments;
    EXPECT_TRUE(told.at("version").is_string()) << arguments;
    if (!told.contains("error")) continue;
    EXPECT_EQ(told.at("verdict"), "unknown");
    EXPECT_FALSE(told.at("error").at("text").get<std::string>().empty());
  }
  EXPECT_TRUE(json("fuzz nosuch --json").contains("error"));
  EXPECT_TRUE(json("check none.jsonl --json").contains("error"));
}

TEST_F(Asked, TheOperationsOfAViolationAreLinesOfTheHistory) {
  const std::string saved = broken_run();
  const auto violation = json("check " + saved + " --json").at("violations").at(0);
  ASSERT_EQ(violation.at("history").size(), violation.at("operations").size());
  const std::string history = read(saved + "/history.jsonl");
  std::istringstream lines(history);
  std::vector<nlohmann::json> recorded;
  for (std::string line; std::getline(lines, line);)
    recorded.push_back(nlohmann::json::parse(line));
  for (const auto& operation : violation.at("history")) {
    EXPECT_EQ(std::count(recorded.begin(), recorded.end(), operation), 1) << operation;
  }
}

TEST_F(Asked, ASecondRunOfASeedLeavesTheFirstAlone) {
  const std::string saved = broken_run();
  const std::string first = read(saved + "/history.jsonl");
  const Ran second =
      run("fuzz planted:stale-follower --seed 7 --events 40 --shrink-time 0 --keep-going");
  ASSERT_EQ(second.exit_code, 1);
  EXPECT_THAT(second.output, HasSubstr("artifact " + saved + "-2\n"));
  EXPECT_EQ(read(saved + "/history.jsonl"), first);
  const auto facts = nlohmann::json::parse(read(saved + "/run.json"));
  EXPECT_THAT(facts.at("command"), StartsWith("causalcheck fuzz planted:stale-follower --seed 7"));
  EXPECT_EQ(facts.at("backend"), "planted:stale-follower");
  EXPECT_THAT(read(saved + "/report.txt"), HasSubstr(facts.at("commit").get<std::string>()));
  EXPECT_THAT(first, Not(HasSubstr(facts.at("commit").get<std::string>())));
}

// A line for every few seconds, and never a code for a cursor that is not there.
TEST_F(Asked, ADumbTerminalGetsPlainText) {
  const std::string fuzz =
      "'" CAUSALCHECK_PROGRAM "' fuzz memory --seed 1 --small-first no --time 1s";
  for (const auto& [kind, moves] : {std::pair("dumb", false), std::pair("xterm", true)}) {
    const Ran ran = run_in_shell("cd '" + folder_.path() + "' && TERM=" + kind + " script -qec \"" +
                                 fuzz + "\" /dev/null </dev/null");
    EXPECT_THAT(ran.output, HasSubstr("memory: holds"));
    EXPECT_EQ(ran.output.find('\x1B') != std::string::npos, moves) << kind;
  }
}

TEST_F(Asked, WhoReadsNoMoreIsToldOfOnStandardError) {
  const Ran ran =
      run("fuzz planted:stale-follower --seed 7 --events 20 2>errors | true; cat errors", "");
  EXPECT_THAT(ran.output, HasSubstr("could not write the results to standard output: Broken pipe"));
  EXPECT_TRUE(
      std::filesystem::exists(folder_ / "causalcheck-out/planted_stale-follower-7/plan.json"));
}

}  // namespace
}  // namespace causalcheck
