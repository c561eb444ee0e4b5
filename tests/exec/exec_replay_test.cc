// What is offered with a failure repeats it: alone, after other runs in one process, or by chance.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/exec/fuzz_exec.h"
#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class Again : public testing::Test {
 protected:
  void SetUp() override {
    if (!can_run("python3")) GTEST_SKIP() << "there is no python3";
  }
  /// An adapter like the example, but for what `mistake` changes in it: Python, which may use
  /// `store` and `right`, a copy of its operations.
  void write_store(const std::string& mistake) const {
    folder_.write("store_of_ours.py", "import sys, types\nsys.path.insert(0, '" + kExamples +
                                          "')\nimport store\nright = types.SimpleNamespace("
                                          "**vars(store))\n" +
                                          mistake + "\nstore.main()\n");
  }
  [[nodiscard]] Ran run(const std::string& arguments, const std::string& streams = "2>&1") const {
    return run_in_shell("cd '" + folder_.path() + "' && '" + kProgram + "' " + arguments + " " +
                        streams);
  }
  [[nodiscard]] Ran fuzz_store(const std::string& flags) const {
    return run("fuzz 'exec:python3 store_of_ours.py' --seed 1 --events 40 --shrink-runs 50 " +
               flags);
  }
  /// The commands below the failure in `output`.
  static std::vector<std::string> offered(const std::string& output) {
    std::vector<std::string> commands;
    const std::string mark = "\nAgain: causalcheck ";
    for (std::size_t at = 0; (at = output.find(mark, at)) != std::string::npos;) {
      at += mark.size();
      commands.push_back(output.substr(at, output.find('\n', at) - at));
    }
    return commands;
  }
  void expect_needs_others(const std::string& mistake) const {
    write_store(mistake);
    const Ran found = fuzz_store("--runs 80");
    ASSERT_EQ(found.exit_code, 1) << found.output;
    EXPECT_THAT(found.output, ContainsRegex("does not break on its own, but only after [0-9]+ "
                                            "other runs? in the same process"));
    const std::vector<std::string> commands = offered(found.output);
    ASSERT_EQ(commands.size(), 1U) << found.output;
    EXPECT_THAT(commands[0], HasSubstr(" --seeds "));
    EXPECT_THAT(found.output, HasSubstr("\n  broke again "));
    EXPECT_EQ(run(commands[0] + " --shrink-time 0").exit_code, 1) << found.output;
  }
  const ScratchFolder folder_{};
};

TEST_F(Again, AFullTableNeedsTheRunsThatFilledIt) {
  expect_needs_others(R"(
rows, run = set(), ""
def poll(request):
    return right.poll(request) if run in rows else {"entry": None}
def reset(request):
    global run
    run = request["run"]
    if len(rows) < 12:
        rows.add(run)
    return right.reset(request)
store.poll, store.reset = poll, reset)");
}

TEST_F(Again, ACounterThatRunsOverNeedsTheRunsThatCounted) {
  expect_needs_others(R"(
commits, of_run = 0, 0
def reset(request):
    global of_run
    of_run = 0
    return right.reset(request)
store.reset = reset
def commit(request):
    global commits, of_run
    of_run += 1
    commits += of_run <= 2  # how many more a run has depends on its threads
    answer = right.commit(request)
    if commits > 20:
        store.logs[request["topic"]].pop()
    return answer
store.commit = commit)");
}

TEST_F(Again, AFailureThatStandsAloneIsOfferedAlone) {
  write_store("store.poll = lambda request: {'entry': None}");
  const Ran found = fuzz_store("--runs 80 --verbose");
  ASSERT_EQ(found.exit_code, 1) << found.output;
  EXPECT_THAT(found.output, Not(HasSubstr("on its own")));
  const std::vector<std::string> commands = offered(found.output);
  ASSERT_EQ(commands.size(), 3U) << found.output;
  for (const std::string& command : commands) {
    EXPECT_EQ(run(command + (has(command, "fuzz") ? " --shrink-time 0" : "")).exit_code, 1);
  }
  EXPECT_THAT(found.output, HasSubstr("/shrunk\n  broke again in 10 of 10 tries\n"));
}

// One run in eight fails, whatever ran before it: no series stands for that.
TEST_F(Again, WhatChanceDecidesIsNotPutDownToEarlierRuns) {
  write_store(R"(
import zlib
blind = False
def poll(request):
    return {"entry": None} if blind else right.poll(request)
def reset(request):
    global blind
    with open("runs", "a+") as file:  # of all processes
        file.write("x")
        file.flush()
        blind = zlib.crc32(b"%d" % file.tell()) % 8 == 0
    return right.reset(request)
store.poll, store.reset = poll, reset)");
  const Ran found = fuzz_store("--runs 80");
  ASSERT_EQ(found.exit_code, 1) << found.output;
  EXPECT_THAT(found.output, Not(HasSubstr("on its own")));
  EXPECT_THAT(found.output, ContainsRegex("again in ([0-9]+ of )?[0-9]+ tries"));
}

TEST_F(Again, ARepairedStoreIsUnknownAndSaysWhichAnswerChanged) {
  write_store("store.poll = lambda request: {'entry': None}");
  ASSERT_EQ(fuzz_store("--runs 1").exit_code, 1);
  write_store("");
  const std::string replay = "replay causalcheck-out/exec_python3_store_of_ours.py-1/shrunk";
  const Ran again = run(replay);
  EXPECT_EQ(again.exit_code, 2) << again.output;
  EXPECT_THAT(again.output, ContainsRegex("the first response that differed: . read k1 .*: nothing "
                                          "in the recorded run, [A-C][0-9]+"));
  EXPECT_THAT(again.output, HasSubstr("\nunknown: what broke in the recorded run did not break"));
  EXPECT_THAT(again.output, HasSubstr("causalcheck fuzz 'exec:python3 store_of_ours.py'"));
  const auto json = nlohmann::json::parse(run(replay + " --json", "2>/dev/null").output);
  EXPECT_EQ(json.at("verdict"), "unknown");
  EXPECT_EQ(json.at("replay").at("grade"), "not reproduced");
  EXPECT_EQ(json.at("replay").at("first_difference").at("then"), "nothing");
}

TEST_F(Again, DoctorFindsWhatAddsUp) {
  write_store(R"(
resets = 0
def poll(request):
    return {"entry": None} if resets > 20 else right.poll(request)
def reset(request):
    global resets
    resets += 1
    return right.reset(request)
store.poll, store.reset = poll, reset)");
  const Ran sick = run("doctor 'exec:python3 store_of_ours.py' --check many-runs-are-alike");
  EXPECT_EQ(sick.exit_code, 1) << sick.output;
  EXPECT_THAT(sick.output, HasSubstr("run 21 in the same process: "));
}

TEST_F(Again, AsksForTheEnvironmentVariablesThatWereNamed) {
  folder_.write("store.sh", "[ \"$STORE_MODE\" = 'a b' ] && exec python3 '" + kExamples +
                                "/wrong_store.py'\nexec python3 '" + kExamples + "/store.py'\n");
  const std::string fuzz =
      "fuzz --env STORE_MODE 'exec:sh store.sh' --seed 1 --runs 20 --shrink-time 0";
  const Ran unset = run(fuzz);
  EXPECT_EQ(unset.exit_code, 3);
  EXPECT_THAT(unset.output, HasSubstr("STORE_MODE is not set"));

  const Ran found =
      run_in_shell("cd '" + folder_.path() + "' && STORE_MODE='a b' '" + kProgram + "' " + fuzz);
  ASSERT_EQ(found.exit_code, 1) << found.output;
  EXPECT_THAT(found.output, HasSubstr(" --env STORE_MODE "));
  EXPECT_THAT(run("replay causalcheck-out/*").output, HasSubstr("needs the variable STORE_MODE"));
  const Ran replayed = run("replay causalcheck-out/* --env STORE_MODE='a b'");
  EXPECT_EQ(replayed.exit_code, 1) << replayed.output;
  EXPECT_THAT(replayed.output, HasSubstr("with STORE_MODE\n"));
  EXPECT_EQ(run("replay causalcheck-out/* --env STORE_MODE=right").exit_code, 2);
}

}  // namespace
}  // namespace causalcheck
