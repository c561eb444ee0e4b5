// `causalcheck check`, `explain`, `report` and `export` on histories of other tools.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using nlohmann::json;
using testing::HasSubstr;
using testing::StartsWith;

enum class FileForm { kEdn, kTxt, kLog };
struct JepsenCall {
  int process = 0;
  std::string_view function{};
  std::string_view value{};
};

/// A Jepsen history in which each call succeeds before the next one begins.
std::string serial(FileForm form, const std::vector<JepsenCall>& calls) {
  std::string text;
  for (const auto& [process, function, value] : calls) {
    for (const char* type : {"invoke", "ok"}) {
      if (form == FileForm::kLog) text += "INFO  jepsen.util - ";
      text += form == FileForm::kEdn
                  ? fmt::format("{{:process {}, :type :{}, :f :{}, :value {}}}\n", process, type,
                                function, value)
                  : fmt::format("{}\t:{}\t:{}\t{}\n", process, type, function, value);
    }
  }
  return text;
}

class ForeignProgram : public ProgramTest {
 protected:
  void SetUp() override {
    // C sees the effect of x=1 and then not x=1 itself.
    write("effect.hist", "[x:=1]\n---\n[x==1 y:=1]\n---\n[y==1] [x==?]\n");
    write("half.hist", "[x:=1 y:=1]\n---\n[y==? x==1]\n");
  }
  json judged(const std::string& arguments) {
    return json::parse(run("check --json " + arguments, "").output);
  }
};

TEST_F(ForeignProgram, JudgesAFileThatAnotherToolWrote) {
  const Ran ran = run("check effect.hist");
  EXPECT_EQ(ran.exit_code, 1);
  EXPECT_THAT(ran.output, StartsWith("breaks: writes-follow-reads, causal\n"));
  EXPECT_THAT(ran.output, HasSubstr("session 3 found nothing in x in its transaction 2 (line 5), "
                                    "after it had read something whose author had seen x=1"));
  EXPECT_THAT(ran.output, HasSubstr("transaction 1 of session 1 < transaction 1 of session 2  "
                                    "session 2 read x=1 in its transaction 1 (line 3)"));
  EXPECT_EQ(run("explain effect.hist").output, ran.output);
  EXPECT_EQ(run("check - < effect.hist").output, ran.output);
}

TEST_F(ForeignProgram, LevelsSayWhatDecides) {
  EXPECT_EQ(run("check half.hist --levels read-committed").exit_code, 0);
  EXPECT_EQ(run("check half.hist --levels read-committed,read-atomic").exit_code, 1);
  // Unasked it is judged all the same, and does not count.
  const json report = judged("half.hist --levels monotonic-reads");
  EXPECT_EQ(report["guarantees"]["monotonic-reads"]["verdict"], "holds");
  EXPECT_EQ(report["guarantees"]["read-atomic"]["verdict"], "n/a");
  EXPECT_EQ(judged("half.hist")["guarantees"]["read-atomic"]["verdict"], "breaks");
  EXPECT_EQ(judged("half.hist")["guarantees"]["read-atomic"]["decides"], false);
}

TEST_F(ForeignProgram, WhatCannotBeDecidedIsUnknownAndNeverHolds) {
  const Ran timeless = run("check half.hist --levels real-time");
  EXPECT_EQ(timeless.exit_code, 2);
  EXPECT_THAT(timeless.output, StartsWith("unknown: real-time was not decided: the history has no "
                                          "times"));
  write("unread.hist", "[x:=1]\n---\n[x:=2]\n");
  const Ran unread = run("check unread.hist");
  EXPECT_EQ(unread.exit_code, 2);
  EXPECT_THAT(unread.output, StartsWith("unknown: no transaction read anything"));
  const Ran elsewhere = run("check half.hist --levels prefix");
  EXPECT_EQ(elsewhere.exit_code, 2);
  EXPECT_THAT(elsewhere.output, StartsWith("unknown: prefix is not checked here; dbcop"));
  write("set.edn", "{:type :ok, :f :add, :value 1, :process 0}\n");
  const Ran set = run("check set.edn");
  EXPECT_EQ(set.exit_code, 2);
  EXPECT_THAT(set.output, HasSubstr("elle-cli --model set-full"));
}

TEST_F(ForeignProgram, ACompareAndSetAsksForLinearizabilityInEveryForm) {
  for (const FileForm form : {FileForm::kEdn, FileForm::kTxt, FileForm::kLog}) {
    write("stale", serial(form, {{0, "write", "1"}, {1, "cas", "[1 2]"}, {2, "read", "1"}}));
    write("fresh", serial(form, {{0, "write", "1"}, {1, "cas", "[1 2]"}, {2, "read", "2"}}));
    const Ran stale = run("check stale");
    EXPECT_EQ(stale.exit_code, 1);
    EXPECT_THAT(stale.output, StartsWith("breaks: real-time\n"));
    EXPECT_EQ(run("check fresh").exit_code, 0);
  }
}

TEST_F(ForeignProgram, TheFirstLineNamesWhatBreaksWithoutDeciding) {
  for (const FileForm form : {FileForm::kEdn, FileForm::kTxt, FileForm::kLog}) {
    write("stale", serial(form, {{0, "txn", "[[:w 1 1]]"}, {1, "txn", "[[:r 1 nil]]"}}));
    const Ran ran = run("check stale");
    EXPECT_EQ(ran.exit_code, 0);
    EXPECT_THAT(ran.output, StartsWith("holds: causal, read-committed; but real-time breaks"));
  }
}

TEST_F(ForeignProgram, NamesAndDrawsTheAnomalyOfAnIsolationLevel) {
  write("skew.hist", "[x==? y:=1]\n---\n[y==? x:=1]\n");
  EXPECT_EQ(run("check skew.hist").exit_code, 0);
  EXPECT_EQ(run("check skew.hist --levels snapshot-isolation").exit_code, 0);
  const Ran ran = run("check skew.hist --levels serializable");
  EXPECT_EQ(ran.exit_code, 1);
  EXPECT_THAT(ran.output, HasSubstr("write skew (G2-item): 2 transactions form a cycle (rw, rw)"));
  EXPECT_EQ(judged("skew.hist --levels serializable")["violations"][0]["anomaly"], "write-skew");
  EXPECT_EQ(run("report skew.hist --levels serializable -o p.html --svg p.svg").exit_code, 1);
  EXPECT_THAT(read("p.svg"), HasSubstr("stroke-dasharray"));
}

TEST_F(ForeignProgram, TakesAndSuggestsAnInitialValue) {
  write("zero", serial(FileForm::kEdn,
                       {{0, "read", "0"}, {0, "write", "3"}, {0, "write", "0"}, {1, "read", "0"}}));
  const Ran ran = run("check zero");
  EXPECT_EQ(ran.exit_code, 1);
  EXPECT_THAT(ran.output, HasSubstr("add --initial 0"));
  EXPECT_EQ(run("check zero --initial 7").exit_code, 1);
  write("back", serial(FileForm::kEdn, {{0, "read", "5"}, {0, "write", "3"}, {1, "read", "5"}}));
  for (const std::string initial : {"0", "unknown"}) {
    EXPECT_EQ(run("check zero --levels causal,real-time --initial " + initial).exit_code, 0);
  }
  for (const std::string initial : {"5", "unknown"}) {
    const Ran back = run("check back --levels real-time --initial " + initial);
    EXPECT_EQ(back.exit_code, 1);
    EXPECT_THAT(back.output, HasSubstr("register=5"));
  }
}

TEST_F(ForeignProgram, TriesEachValueThatMayHaveBeenTheFirst) {
  // The first 0 is the initial state, although a read of 1 ends earlier and a write of 0 has begun.
  write("overlap.txt",
        "0 :invoke :write 0\n1 :invoke :write 1\n2 :invoke :read nil\n3 :invoke :read nil\n"
        "2 :ok :read 1\n3 :ok :read 0\n1 :ok :write 1\n1 :invoke :write 2\n1 :ok :write 2\n"
        "2 :invoke :read nil\n2 :ok :read 0\n0 :ok :write 0\n4 :invoke :read nil\n4 :ok :read 0\n");
  EXPECT_EQ(run("check overlap.txt --levels real-time").exit_code, 1);
  EXPECT_EQ(run("check overlap.txt --levels real-time --initial 0").exit_code, 0);
  EXPECT_EQ(run("check overlap.txt --levels real-time --initial unknown").exit_code, 0);
}

TEST_F(ForeignProgram, FindsTheHistoryOfAJepsenStoreFolder) {
  write("history.txt", serial(FileForm::kTxt, {{0, "write", "1"}, {0, "read", "2"}}));
  EXPECT_EQ(run("check .").exit_code, 1);
  write("history.edn", serial(FileForm::kEdn, {{0, "write", "1"}, {0, "read", "1"}}));
  EXPECT_EQ(run("check .").exit_code, 0);
}

TEST_F(ForeignProgram, SearchesAsLongAsItIsAllowedTo) {
  write("cas", serial(FileForm::kEdn, {{0, "write", "1"}, {1, "cas", "[1 2]"}, {2, "read", "2"}}));
  const Ran cut_short = run("check cas --search-steps 1");
  EXPECT_EQ(cut_short.exit_code, 2);
  EXPECT_THAT(cut_short.output, HasSubstr("--search-steps N allows more"));
  EXPECT_EQ(run("check cas --search-steps 1000").exit_code, 0);
}

TEST_F(ForeignProgram, ReportsAsPageAndPicture) {
  const Ran ran = run("report effect.hist -o page.html --svg picture.svg");
  EXPECT_EQ(ran.exit_code, 1);
  EXPECT_EQ(ran.output, "picture.svg\npage.html\n");
  EXPECT_THAT(read("page.html"), HasSubstr("found nothing in x"));
  EXPECT_THAT(read("page.html"), HasSubstr("</html>\n"));
  EXPECT_THAT(read("picture.svg"), HasSubstr("session 3"));
  EXPECT_THAT(read("picture.svg"), HasSubstr("FALSE"));
}

TEST_F(ForeignProgram, SaysWhatDoesNotFit) {
  write("cut.txt", "w(1,1,0,0)\nw(1,2\n");
  const Ran cut = run("check cut.txt");
  EXPECT_EQ(cut.exit_code, 3);
  EXPECT_THAT(cut.output, StartsWith("causalcheck: cut.txt: line 2: expected an operation like"));
  for (const std::string arguments :
       {"--format elle", "--levels everything", "--versions newest", "--initial '1 2'"}) {
    const Ran ran = run("check half.hist " + arguments);
    EXPECT_EQ(ran.exit_code, 3) << arguments;
    EXPECT_THAT(ran.output, testing::AnyOf(HasSubstr(" knows "), HasSubstr("; known are ")))
        << arguments;
  }
  EXPECT_THAT(run("check half.hist --format plume").output, HasSubstr("line 1: expected"));
}

TEST_F(ForeignProgram, ExportsOursForOthers) {
  write("chat.jsonl",
        R"({"client":"B","op":"write","topic":"chat","msg":"B1","outcome":"ok","start":1,"end":2}
{"client":"B","op":"read","topic":"chat","msg":null,"outcome":"ok","start":3,"end":4}
)");
  for (const std::string format : {"jepsen", "plume", "dbcop"}) {
    EXPECT_EQ(run("export --format " + format + " chat.jsonl -o other").exit_code, 0) << format;
    const json report = judged("other");
    EXPECT_EQ(report["guarantees"]["read-your-writes"]["verdict"], "breaks") << format;
  }
}

}  // namespace
}  // namespace causalcheck
