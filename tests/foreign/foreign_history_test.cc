#include "harness/formats/foreign/foreign_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/keys/judge.h"
#include "tests/foreign/told.h"

namespace causalcheck::foreign {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

TEST(Plume, IsReadLineByLine) {
  EXPECT_EQ(told("w(7,1,0,0)\nr(7,1,1,1)\nw(8,2,0,0)\nr(8,0,1,1)\nr(7,1,0,2)\n"),
            "plume\n"
            "0: [w 7=1, w 8=2] [r 7=1]\n"
            "1: [r 7=1, r 8=-]\n");
}

TEST(Plume, TakesBlanksAndWindowsLinesAndAMissingLineEnd) {
  EXPECT_EQ(told("\r\n  w( 7, 1, 0, 0 )\r\n\r\nr(7,1,1,1)"), "plume\n0: [w 7=1]\n1: [r 7=1]\n");
}

TEST(Plume, KnowsAbortedWritesAndTheInitialState) {
  EXPECT_EQ(told("w(7,0,9,9)\nw(7,1,0,-1)\nw(8,1,0,-1)\nr(7,0,0,1)\n"),
            "plume\n0: [w 7=1]! [w 8=1]! [r 7=-]\n");
}

TEST(Plume, TellsTransactionsOfOneNumberInTwoSessionsApart) {
  EXPECT_EQ(told("w(7,1,0,5)\nw(7,2,1,5)\nw(8,3,0,5)\n"), "plume\n0: [w 7=1, w 8=3]\n1: [w 7=2]\n");
}

TEST(Awdit, HasDashesBehindTransactionsAndEqualsSignsBehindSessions) {
  EXPECT_EQ(told("w 0 1\nr 1 2\n-----\nr 0 1\n=====\nw 1 2\n"),
            "awdit\n0: [w 0=1, r 1=2] [r 0=1]\n1: [w 1=2]\n");
}

TEST(Awdit, HasTheInitialStateInASessionOfItsOwn) {
  EXPECT_EQ(told("r 0 0\n=====\nw 0 0\nw 1 0\n=====\nr 1 0\nw 1 3\n"),
            "awdit\n0: [r 0=-]\n1:\n2: [r 1=-, w 1=3]\n");
  // One that also does something else has written its zeroes.
  EXPECT_EQ(told("r 0 0\n=====\nw 0 0\nw 1 1\n"), "awdit\n0: [r 0=0]\n1: [w 0=0, w 1=1]\n");
}

TEST(Dbcop, IsReadWithAndWithoutTheObjectAround) {
  const std::string data =
      R"([[{"events":[{"Write":{"variable":0,"version":1}},{"Read":{"variable":1,"version":null}}],)"
      R"("committed":true}],[{"events":[{"Read":{"variable":0,"version":0}}],"committed":false}]])";
  const std::string expected = "dbcop\n0: [w 0=1, r 1=-]\n1: [r 0=-]!\n";
  EXPECT_EQ(told(data), expected);
  EXPECT_EQ(told(R"({"params":{"id":0},"info":"a \"b\"","data":)" + data + "}"), expected);
  EXPECT_EQ(told("{\n \"data\": " + data + ",\n \"end\": 3\n}\n"), expected);
}

TEST(Dbcop, IsReadInItsShortAndItsOldForm) {
  EXPECT_EQ(told(R"({"data":[[{"events":[["w",0,1],["r",1,null]],"committed":true}]]})"),
            "dbcop\n0: [w 0=1, r 1=-]\n");
  EXPECT_EQ(told(R"({"data":[[{"events":[{"write":true,"variable":0,"value":1,"success":true},)"
                 R"({"write":false,"variable":1,"value":0,"success":true}],"success":true}]]})"),
            "dbcop\n0: [w 0=1, r 1=-]\n");
}

TEST(Hist, IsWrittenByHand) {
  EXPECT_EQ(told("// a comment\n[x:=1 y:=2] [y==2]\n[z==?]! // another\n---\n[x:=a]\n"),
            "hist\n1: [w x=1, w y=2] [r y=2] [r z=-]!\n2: [w x=a]\n");
}

TEST(Steps, ReadAllAtOnceAndThenWrite) {
  // Said twice, each read comes before every other one.
  EXPECT_EQ(told(R"({"ops":[{"session":0,"reads":{"x":null},"writes":{"x":1,"y":2}},)"
                 R"({"session":1,"reads":{"x":1,"y":-1},"writes":{}}]})"),
            "steps\n0: [r x=-, r x=-, w x=1, w y=2]\n1: [r x=1, r y=-, r x=1, r y=-]\n");
}

// `if` is a condition in files of version 3 alone; in others it is a member of somebody's own.
TEST(Own, HasConditionsOnlyWhereTheHeaderSaysWhatIsKept) {
  const std::string lines =
      R"({"client":"A","op":"write","topic":"x","msg":"1","outcome":"ok","start":1,"end":2,"if":"flag"})";
  const std::string header =
      R"({"format":"causalcheck-history","version":V,"backend":{"slots":"none","reads":"latest","level":"causal","keeps":"latest"}})";
  const auto has_condition = [&](const std::string& text) {
    const auto file = parse_foreign(text, Format::kCausalcheck, {});
    EXPECT_TRUE(file.has_value());
    return file && !file->history.expected.empty();
  };
  const auto under = [&](const char version) {
    std::string first = header;
    first[first.find('V')] = version;
    return first + '\n' + lines + '\n';
  };
  EXPECT_FALSE(has_condition(lines));
  EXPECT_FALSE(has_condition(under('1')));
  EXPECT_TRUE(has_condition(under('2')));
  EXPECT_TRUE(has_condition(under('3')));
}

TEST(Own, GroupsOperationsOfAClientToTransactions) {
  constexpr std::string_view history =
      R"({"client":"A","op":"write","topic":"x","msg":"1","outcome":"ok","start":1,"end":2,"txn":1}
{"client":"B","op":"read","topic":"x","msg":null,"slot":null,"outcome":"ok","start":2,"end":5,"txn":1}
{"client":"A","op":"write","topic":"y","msg":"1","outcome":"info","start":3,"txn":1}
{"client":"A","op":"read","topic":"x","msg":"1","slot":4,"outcome":"ok","start":6,"end":7}
{"client":"B","op":"write","topic":"x","msg":"2","outcome":"fail","start":8,"end":9,"txn":"b"}
{"client":"_drain","op":"read","topic":"x","msg":"1","slot":4,"outcome":"ok","start":90,"end":91}
)";
  EXPECT_TRUE(is_of_keys_alone(history.substr(0, history.find('\n'))));
  const auto file = parse_foreign(history, Format::kCausalcheck);
  ASSERT_TRUE(file) << file.error().text;
  EXPECT_EQ(told(file->history), "A: [w x=1, w y=1]? [r x=1]\nB: [r x=-] [w x=2]!\n");
  EXPECT_EQ(file->history.final_reads.size(), 1U);
  EXPECT_THAT(file->history.revisions, ElementsAre(kNoSlot, kNoSlot, 4, kNoSlot, kNoSlot));
  EXPECT_EQ(parse_foreign(R"({"client":"A","op":"write","topic":"x"})", Format::kCausalcheck)
                .error()
                .text,
            "line 1: \"outcome\" is missing or empty");
}

TEST(ForeignHistory, NumbersVersionsByTheirValueWhenAsked) {
  const auto file = parse_foreign("w(7,5,0,0)\nr(7,0,0,1)\nr(7,5,0,2)\n", Format::kPlume,
                                  {.versions_ascend = true});
  ASSERT_TRUE(file.has_value());
  EXPECT_THAT(file->history.revisions, ElementsAre(5, kNoSlot, 5));
  EXPECT_EQ(told("[x:=new]", {.versions_ascend = true}),
            "line 1: versions can only ascend where all values are whole numbers, found new");
}

TEST(ForeignHistory, TakesAClientThatDoesTwoThingsAtOnceForTwoSessions) {
  // The read was called before the write, and shows it.
  const auto file = parse_foreign(
      R"({"client":"C","op":"read","topic":"t","msg":"C1","outcome":"ok","start":3,"end":8}
{"client":"C","op":"write","topic":"t","msg":"C1","outcome":"ok","start":6,"end":7}
{"client":"C","op":"read","topic":"t","msg":"C1","outcome":"ok","start":8,"end":9}
)",
      Format::kCausalcheck);
  ASSERT_TRUE(file) << file.error().text;
  EXPECT_EQ(told(file->history), "C: [r t=C1] [r t=C1]\nC (2): [w t=C1]\n");
}

TEST(ForeignHistory, LeavesOurOwnFilesAlone) {
  for (const std::string_view text :
       {R"({"format":"causalcheck-history","version":1})",
        R"({"client":"B","op":"write","topic":"chat","msg":"B1","outcome":"ok","start":1,"end":3})",
        R"({"time":3,"client":"B","op":"read"})", "", "\n\n", "hello\n", "{", "[]"}) {
    EXPECT_EQ(recognise(text), std::nullopt) << text;
  }
}

TEST(ForeignHistory, SaysWhereAFileDoesNotFitAndWhatWasExpected) {
  const struct {
    std::string_view text;
    std::string_view refusal;
  } cases[] = {
      {"w(7,1,0,0)\nw(7,1,0)\n", "line 2: expected an operation like w(7,1,0,3)"},
      {"w(7,1,0,0)\nw(7,99999999999999999999,0,1)\n", "line 2: expected an operation"},
      {"w 0 1\nw 0\n", "line 2: expected \"w KEY VALUE\""},
      {"w 0 1\n\n\nx 0 1\n", "line 4: expected \"w KEY VALUE\""},
      {"[x:=1]\n[x=1]\n", "line 2: expected x:=1, x==1, x==? or a ]"},
      {"[x:=1\n---\n", "line 2: a transaction has no ]"},
      {"[x:=1 y:=2", "line 1: a transaction has no ]"},
      {R"({"data":3})", "line 1: \"data\" must be a list of sessions"},
      {R"({"data":[[{"events":[["x",0,1]]}]]})", "line 1: expected an event like"},
      {R"({"data":[[{"events":[["w",0,1]]})", "line 1: the text ends before a bracket is closed"},
      {R"({"data":[[{"events":[["w",0,1]]}]])", "line 1: the text ends before a bracket is closed"},
      {R"({"ops":[{"session":0,"writes":{"x":1}}])", "line 1: the text ends before a bracket"},
      {"[x:=1y:=2]\n", "line 1: expected x:=1, x==1, x==? or a ]"},
      {"{:type :ok, :f :txn, :process 0,\n :value [[:r 1 nil]]}\n{:type :ok, :f :txn, :value \"a",
       "line 3: a string is not closed"},
  };
  for (const auto& [text, refusal] : cases) EXPECT_THAT(told(text), StartsWith(refusal)) << text;
}

TEST(ForeignHistory, RefusesNestingWithoutEnd) {
  EXPECT_THAT(told("{:type " + std::string(1'000'000, '[')), HasSubstr("nested more than 64 deep"));
  EXPECT_THAT(told("{:type " + std::string(1'000'000, '#')), HasSubstr("line 1: "));
}

TEST(ForeignHistory, TakesTheFirstConditionForAnUnknownInitialValue) {
  const auto file = parse_foreign(
      R"({"format":"causalcheck-history","version":3,"backend":{"keeps":"latest"}}
{"client":"A","op":"write","topic":"x","msg":"new","if":"old","txn":1,"outcome":"ok","start":1,"end":2})",
      Format::kCausalcheck, {.begins_in_the_middle = true});
  ASSERT_TRUE(file) << file.error().text;
  EXPECT_EQ(keys::judge(file->history)[keys::Guarantee::kRealTime].answer, keys::Answer::kHolds);
}

TEST(ForeignHistory, KnowsEveryNameOfAFormat) {
  EXPECT_EQ(format_names(), "plume, awdit, dbcop, hist, jepsen, porcupine, steps, causalcheck");
  for (const std::string_view name :
       {"plume", "awdit", "dbcop", "hist", "jepsen", "porcupine", "steps", "causalcheck"}) {
    ASSERT_TRUE(parse_format(name)) << name;
    EXPECT_EQ(to_string(*parse_format(name)), name);
  }
  EXPECT_EQ(parse_format("elle"), std::nullopt);
}

}  // namespace
}  // namespace causalcheck::foreign
