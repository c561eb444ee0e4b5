// Files as people save them, given to the program.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/campaign/corpus.h"
#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class SavedFile : public ProgramTest {
 protected:
  /// Runs `command` in the folder of the test.
  void shell(const std::string& command) {
    const Ran ran = run_in_shell("cd '" + folder_.path() + "' && " + command + " 2>&1");
    ASSERT_EQ(ran.exit_code, 0) << ran.output;
  }
};

/// C reads B1 and then A2, which lies in front of it.
constexpr const char* kGoesBack =
    R"({"client":"A","op":"write","topic":"t","msg":"A2","slot":1,"outcome":"ok","start":3,"end":4}
{"client":"B","op":"write","topic":"t","msg":"B1","slot":2,"outcome":"ok","start":5,"end":6}
{"client":"C","op":"read","topic":"t","msg":"B1","slot":2,"outcome":"ok","start":7,"end":8}
{"client":"C","op":"read","topic":"t","msg":"A2","slot":1,"outcome":"ok","start":9,"end":10}
)";

TEST_F(SavedFile, WithAMisspeltMemberDoesNotHold) {
  write("run.jsonl", kGoesBack);
  EXPECT_EQ(run("check run.jsonl").exit_code, 1);
  shell("sed s/slot/Slot/ run.jsonl > misspelt.jsonl");
  const Ran told = run("check misspelt.jsonl", "2>&1 >/dev/null");
  EXPECT_EQ(told.exit_code, 2);
  EXPECT_THAT(told.output, HasSubstr("causalcheck: misspelt.jsonl: line 1 and 3 more: \"Slot\" is "
                                     "not a field of an operation; did you mean \"slot\"?\n"));
  EXPECT_THAT(run("check misspelt.jsonl --json", "2>/dev/null").output,
              HasSubstr(R"(did you mean \"slot\"?")"));
}

TEST_F(SavedFile, IsReadPackedAndInEveryEncodingByEveryCommand) {
  write("run.jsonl", kGoesBack);
  shell("gzip -k run.jsonl");
  shell("(printf '\\377\\376'; sed 's/$/\\r/' run.jsonl | iconv -t UTF-16LE) > wide.jsonl");
  for (const std::string name : {"run.jsonl.gz", "wide.jsonl"}) {
    EXPECT_EQ(run("check " + name).output, run("check run.jsonl").output);
    EXPECT_EQ(run("explain " + name).output, run("explain run.jsonl").output);
    EXPECT_EQ(run("clocks " + name).output, run("clocks run.jsonl").output);
    EXPECT_EQ(run("export " + name).output, run("export run.jsonl").output);
    EXPECT_EQ(run("report " + name + " -o page.html").exit_code, 1);
  }
  write("play.json",
        R"({"processes":["A","B"],"steps":[{"process":"A","broadcast":"m","at_ms":0}]})");
  shell("gzip -k play.json");
  EXPECT_EQ(run("scenario play.json.gz").output, run("scenario play.json").output);
}

TEST_F(SavedFile, OfALogWithAMisspeltMarkDeniesNoRace) {
  write("app.log", "A {\"A\":1}\n#write=x\nB {\"B\":1}\nsets it (#writes=x)\n");
  const Ran told = run("clocks --races app.log", "2>&1 >/dev/null");
  EXPECT_EQ(told.exit_code, 2);
  EXPECT_THAT(told.output,
              HasSubstr("causalcheck: app.log: line 3: \"#writes=x\" marks nothing; did "
                        "you mean #write=x?\n"));
}

TEST_F(SavedFile, NamesTheTopicOnWhichAMessageWasWrittenInstead) {
  write("run.jsonl",
        R"({"client":"B","op":"write","topic":"CHAT","msg":"B1","outcome":"ok","start":1,"end":2}
{"client":"C","op":"read","topic":"chat","msg":"B1","outcome":"ok","start":3,"end":4}
)");
  EXPECT_THAT(run("check run.jsonl").output,
              AllOf(HasSubstr(R"("B1" was observed on "chat" and written on "CHAT")"),
                    HasSubstr("differ by case or blanks alone")));
}

TEST_F(SavedFile, IsAnnotatedWithoutWaitingForItsEnd) {
  std::string text;
  for (int i = 1; i < 20'000; i += 2) {
    text += R"({"client":"A","op":"write","topic":"t","msg":"m)" + std::to_string(i) +
            R"(","outcome":"ok","start":)" + std::to_string(i) + R"(,"end":)" +
            std::to_string(i + 1) + "}\n";
  }
  write("long.jsonl", text);
  const Ran first = run("explain --annotate long.jsonl", "2>&1 | head -1");
  EXPECT_EQ(first.output, "1  A published m1 on t: acknowledged [1..2]\n");
  const Ran all = run("explain --annotate long.jsonl", "| wc -c");
  EXPECT_LT(std::stoul(all.output), 20 * text.size());
}

TEST_F(SavedFile, OfARunIsComparedWhateverItsLineEndsAre) {
  ASSERT_EQ(run("fuzz memory --seed 3 --runs 1 --history run.jsonl").exit_code, 0);
  EXPECT_THAT(run("replay run.jsonl").output, HasSubstr("identical history"));
  shell("sed 's/$/\\r/' run.jsonl > windows.jsonl");
  EXPECT_THAT(run("replay windows.jsonl").output, HasSubstr("identical history"));
}

TEST_F(SavedFile, OfARunThatIsCutOffIsSaidToBe) {
  ASSERT_EQ(run("fuzz memory --seed 3 --runs 1 --history run.jsonl").exit_code, 0);
  shell("head -4 run.jsonl > cut.jsonl");
  EXPECT_THAT(run("replay cut.jsonl").output,
              AllOf(HasSubstr("cut.jsonl is cut off"), Not(HasSubstr("nothing broke then"))));
  shell("head -c 900 run.jsonl > torn.jsonl");
  EXPECT_THAT(run("replay torn.jsonl").output, HasSubstr("is the file cut off?"));
  write("empty.jsonl", "");
  EXPECT_THAT(run("replay empty.jsonl").output, HasSubstr("empty.jsonl: is empty"));
}

#ifndef __has_feature
#define __has_feature(feature) 0
#endif
// A program that the address sanitizer watches asks for terabytes of addresses.
#if !__has_feature(address_sanitizer)
TEST_F(SavedFile, IsRefusedBeforeItTakesMoreMemoryThanThereIs) {
  std::string lines;
  constexpr int kPublishes = 60000;
  for (int i = 0; i < kPublishes; ++i) {
    const std::string name = std::to_string(i);
    lines += R"({"client":"c)" + std::to_string(i % 120) +
             R"(","op":"write","topic":"t","msg":"m)" + name + R"(","outcome":"ok","start":)" +
             std::to_string(2 * i + 1) + R"(,"end":)" + std::to_string(2 * i + 2) + "}\n";
  }
  write("large.jsonl", lines);
  // The program and the history fit, and what judging takes does not.
  const Ran fits = run("check large.jsonl", "2>&1");
  EXPECT_NE(fits.exit_code, 3) << fits.output;
  const Ran refused =
      run_in_shell("cd '" + folder_.path() + "'; for more in 1 2 3 4 5 6 7 8 9 10 11 12; do " +
                   "(ulimit -v $((60000 + 25000 * more)); '" CAUSALCHECK_PROGRAM
                   "' check large.jsonl) 2>&1 | grep 'MB of memory' && break; done");
  EXPECT_THAT(refused.output, HasSubstr("checking 60000 messages of 120 clients takes 6"));
}
#endif

// There are no calls then whose order could be kept.
TEST_F(SavedFile, OfACorpusIsReplayedOnThreadsWithoutTheRunThatFailed) {
  CorpusEntry entry;
  entry.fingerprint = "22e700b7";
  entry.plan = {.seed = 7, .backend = "fs?execution=threads", .clients = 2, .events = 8};
  entry.plan.choices = {0, 0, 1};
  write("entry.json", corpus_entry_to_json(entry));
  EXPECT_THAT(run("replay entry.json").output,
              StartsWith("replay: the saved violation showed in 0 of 10 runs"));
}

}  // namespace
}  // namespace causalcheck
