// What is cut off by a signal: no success, and nothing that was found is lost.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class Interrupted : public ProgramTest {
 protected:
  /// Runs the program and sends it `signal` once it listens to signals and `ready`, a command of
  /// the shell, succeeds.
  Ran interrupt(const std::string& arguments, const std::string& signal,
                const std::string& ready = "true", const std::string& caught = "[37bf]") {
    // `caught`: the last digit of the signals that are: SIGHUP, which comes last, and SIGINT.
    // Whoever runs the tests may ignore SIGHUP, and so would the program. The wait ends, whatever
    // happens.
    return run_in_shell("cd '" + folder_.path() +
                        "'; env --default-signal=HUP '" CAUSALCHECK_PROGRAM "' " + arguments +
                        " 2>errors & tries=0; until { grep -q 'SigCgt:.*" + caught +
                        "$' /proc/$!/status && " + ready +
                        "; } || [ $((tries += 1)) -gt 1200 ]; do sleep 0.05; done; kill -" +
                        signal + " $!; wait $!");
  }
};

TEST_F(Interrupted, ACampaignThatFoundNothingIsNoSuccess) {
  struct Case {
    const char* signal;
    int exit_code;
  };
  for (const Case& one : {Case{"INT", 130}, Case{"TERM", 143}, Case{"HUP", 129}}) {
    const Ran ran = interrupt("fuzz memory --time 1h --junit result.xml --json", one.signal);
    EXPECT_EQ(ran.exit_code, one.exit_code) << read("errors");
    const auto json = nlohmann::json::parse(ran.output);
    EXPECT_EQ(json.at("verdict"), "unknown");
    EXPECT_EQ(json.at("interrupted"), true);
    EXPECT_THAT(json.at("why"), StartsWith(std::string("interrupted by SIG") + one.signal));
    EXPECT_THAT(read("result.xml"), HasSubstr("errors=\"1\""));
    EXPECT_THAT(read("result.xml"), HasSubstr("<error message=\"unknown, interrupted by SIG"));
  }
}

TEST_F(Interrupted, ALongRunIsGivenUp) {
  // The run has begun once its history takes some memory.
  const Ran ran = interrupt("fuzz memory --seed 1 --runs 1 --events 5000000 --json", "TERM",
                            "[ $(awk '/VmRSS/ {print $2}' /proc/$!/status) -gt 60000 ]");
  EXPECT_EQ(ran.exit_code, 143) << read("errors");
  EXPECT_EQ(nlohmann::json::parse(ran.output).at("counts").at("runs"), 0);
}

TEST_F(Interrupted, WhatACampaignFoundStillBreaks) {
  const std::string fuzz =
      "fuzz planted:stale-follower --time 1h --keep-going --shrink-time 0 --junit result.xml";
  const Ran ran =
      interrupt(fuzz, "TERM", "ls causalcheck-out/planted_*/report.html >/dev/null 2>&1");
  EXPECT_EQ(ran.exit_code, 1) << read("errors");
  EXPECT_THAT(ran.output, HasSubstr("planted:stale-follower: breaks\n"));
  EXPECT_THAT(ran.output, HasSubstr("interrupted, what was found is kept"));
  EXPECT_THAT(read("result.xml"), HasSubstr("<failure message="));
  EXPECT_THAT(read("result.xml"), HasSubstr("type=\"interrupted\""));
}

TEST_F(Interrupted, TheEndOfTheTimeIsANormalEnd) {
  const Ran ran = run("fuzz memory --seed 1 --small-first no --time 1s --junit result.xml");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_THAT(read("result.xml"), HasSubstr("errors=\"0\""));
}

TEST_F(Interrupted, AReplayAndASelftestAreNoSuccess) {
  ASSERT_EQ(run("fuzz memory --seed 1 --history held.jsonl").exit_code, 0);
  const Ran replay = interrupt("replay held.jsonl --times 1000000 --json", "INT");
  EXPECT_EQ(replay.exit_code, 130) << read("errors");
  EXPECT_EQ(nlohmann::json::parse(replay.output).at("verdict"), "unknown");
  const Ran selftest =
      interrupt("selftest --only two-winners --starts 1 --shrinks 0 --runs 100000000", "TERM");
  EXPECT_EQ(selftest.exit_code, 143) << read("errors");
  EXPECT_THAT(selftest.output, HasSubstr("interrupted: 1 not finished"));
}

TEST_F(Interrupted, AnExaminationIsNoSuccess) {
  write("child.sh", "echo started >> starts\nexec '" CAUSALCHECK_PROGRAM "' child memory\n");
  const Ran ran = interrupt("doctor 'exec:sh child.sh' --json", "INT", "test -e starts");
  EXPECT_EQ(ran.exit_code, 130) << read("errors");
  const auto json = nlohmann::json::parse(ran.output);
  EXPECT_EQ(json.at("interrupted"), true);
  EXPECT_GT(json.at("left_out"), 0);
}

TEST_F(Interrupted, ServingEndsNormally) {
  const Ran ran = interrupt("serve memory >address", "INT", "test -s address", "[2367abef]");
  EXPECT_EQ(ran.exit_code, 0) << read("errors");
}

}  // namespace
}  // namespace causalcheck
