// Jepsen's histories, and Porcupine's, which are made of the same lines.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/keys/judge.h"
#include "tests/foreign/told.h"

namespace causalcheck::foreign {
namespace {

using testing::HasSubstr;

TEST(Jepsen, JoinsACallAndItsCompletion) {
  EXPECT_EQ(told("{:type :invoke, :f :txn, :process 0, :value [[:w :x 1] [:r :y nil]]}\n"
                 "{:type :invoke, :f :txn, :process 1, :value [[:r :x nil]]}\n"
                 "{:type :ok, :f :txn, :process 1, :value [[:r :x 1]]}\n"
                 "{:type :ok, :f :txn, :process 0, :value [[:w :x 1] [:r :y 3]]}\n"),
            "jepsen\n0: [w x=1, r y=3]\n1: [r x=1]\n");
}

TEST(Jepsen, KeepsWritesOfUnknownAndOfAbortedTransactions) {
  EXPECT_EQ(told("{:type :invoke, :f :txn, :process 0, :value [[:w 1 1] [:r 2 nil]]}\n"
                 "{:type :info, :f :txn, :process 0, :value nil, :error [:timeout \"late\"]}\n"
                 "{:type :invoke, :f :txn, :process 1, :value [[:w 1 2]]}\n"
                 "{:type :fail, :f :txn, :process 1, :value [[:w 1 2]], :error :conflict}\n"
                 "{:type :invoke, :f :txn, :process 2, :value [[:w 1 3]]}\n"),
            "jepsen\n0: [w 1=1]?\n1: [w 1=2]!\n2: [w 1=3]?\n");
}

TEST(Jepsen, TakesAnElementAtTheEndOfAListForItsVersion) {
  const std::string text =
      "{:type :ok, :f :txn, :process 0, :value [[:append 5 1] [:append 5 2]]}\n"
      "{:type :ok, :f :txn, :process 1, :value [[:r 5 [1 2]] [:r 6 []] [:r 7 nil]]}\n";
  EXPECT_EQ(told(text), "jepsen\n0: [w 5=1, w 5=2]\n1: [r 5=2, r 6=-, r 7=-]\n");
  EXPECT_EQ(parse_foreign(text, Format::kJepsen)->history.lists.size(), 1U);
}

TEST(Jepsen, ANumberIsTheSameWhateverItsType) {
  EXPECT_EQ(told("{:type :ok, :f :txn, :process 0, :value [[:w +1 10N] [:w 2 7.0] [:w 3 -4N]]}\n"
                 "{:type :ok, :f :txn, :process 1, :value [[:r 1 10] [:r 2 7] [:r 3 -4.0]]}\n"
                 "{:type :ok, :f :txn, :process 2, :value [[:r 1 1.5] [:r 2 \"7.0\"]]}\n"),
            "jepsen\n0: [w 1=10, w 2=7, w 3=-4]\n1: [r 1=10, r 2=7, r 3=-4]\n"
            "2: [r 1=1.5, r 2=7.0]\n");
}

TEST(Jepsen, SaysWhatAMapWithoutATypeLacks) {
  const std::string text = "{:valid? true, :history [{:type :ok, :f :read, :value 1}]}";
  EXPECT_EQ(recognise(text), Format::kJepsen);
  EXPECT_THAT(parse_foreign(text, Format::kJepsen).error().text, HasSubstr("without :type"));
}

TEST(Jepsen, ACompareAndSetHasACondition) {
  const auto file = parse_foreign(
      "{:type :invoke, :f :write, :process 0, :value 0}\n"
      "{:type :ok, :f :write, :process 0, :value 0}\n"
      "{:type :invoke, :f :cas, :process 0, :value [0 1]}\n"
      "{:type :invoke, :f :cas, :process 1, :value [0 2]}\n"
      "{:type :ok, :f :cas, :process 0, :value [0 1]}\n"
      "{:type :ok, :f :cas, :process 1, :value [0 2]}\n",
      Format::kJepsen);
  ASSERT_TRUE(file) << file.error().text;
  const keys::Verdicts verdicts = keys::judge(file->history);
  EXPECT_EQ(verdicts[keys::Guarantee::kRealTime].answer, keys::Answer::kBreaks);
  EXPECT_EQ(verdicts[keys::Guarantee::kNoLostUpdates].answer, keys::Answer::kBreaks);
}

TEST(Jepsen, IsOneListOrALineAMapEdnOrJson) {
  const std::string expected = "jepsen\n0: [w x=1]\n1: [r x=1]\n";
  for (const std::string_view text : {
           "[{:type :ok :f :txn :process 0 :value [[:w :x 1]]}\n"
           " {:type :ok :f :txn :process 1 :value [[:r :x 1]]}]\n",
           "({:type :ok, :f :txn, :process 0, :value ((:w :x 1))} ; a comment\n"
           " #_{:type :ok, :f :txn, :process 7, :value [[:w :x 1]]}\n"
           " {:type :ok, :f :txn, :process 1, :value ((:r :x 1))})",
           "#jepsen.history.Op{:index 0, :time 3, :type :ok, :process 0, :f :txn, "
           ":value [[:w \"x\" 1]]}\n"
           "#jepsen.history.Op{:index 1, :time 5, :type :ok, :process 1, :f :txn, "
           ":value [[:r \"x\" 1]]}\n",
           R"([{"type":"ok","f":"txn","value":[["w","x",1]],"process":0,"index":1},
               {"type":"ok","f":"txn","value":[["r","x",1]],"process":1,"index":2}])",
           "{\"type\": \"ok\", \"f\": \"txn\", \"value\": [[\"w\", \"\\u0078\", 1]], "
           "\"process\": 0}\n"
           "{\"type\": \"ok\", \"f\": \"txn\", \"value\": [[\"r\", \"x\", 1]], \"process\": 1}\n",
       }) {
    EXPECT_EQ(told(text), expected) << text;
  }
}

TEST(Jepsen, ReadsRegistersWithAndWithoutKeys) {
  EXPECT_EQ(told("{:process 0, :type :ok, :f :write, :value 3}\n"
                 "{:process 1, :type :ok, :f :cas, :value [3 4]}\n"
                 "{:process 1, :type :ok, :f :read, :value 4}\n"
                 "{:process 0, :type :ok, :f :read, :value nil}\n"),
            "jepsen\n0: [w register=3] [r register=-]\n"
            "1: [r register=3, w register=4] [r register=4]\n");
  EXPECT_EQ(told("{:process 0, :type :ok, :f :write, :value [x 3]}\n"
                 "{:process 1, :type :ok, :f :cas, :value [x [3 4]]}\n"
                 "{:process 1, :type :ok, :f :read, :value #jepsen.independent.Tuple[y nil]}\n"),
            "jepsen\n0: [w x=3]\n1: [r x=3, w x=4] [r y=-]\n");
}

TEST(Jepsen, PassesTheNemesisOver) {
  EXPECT_EQ(told("{:process :nemesis, :type :info, :f :start-partition, :value :majority}\n"
                 "{:process 0, :type :ok, :f :write, :value 3}\n"),
            "jepsen\n0: [w register=3]\n");
}

TEST(Jepsen, GoesByTheIndexWhereLinesAreInAnotherOrder) {
  EXPECT_EQ(told("{:index 3, :process 0, :type :ok, :f :read, :value 1}\n"
                 "{:index 0, :process 0, :type :invoke, :f :write, :value 1}\n"
                 "{:index 2, :process 0, :type :invoke, :f :read, :value nil}\n"
                 "{:index 1, :process 0, :type :ok, :f :write, :value 1}\n"),
            "jepsen\n0: [w register=1] [r register=1]\n");
}

TEST(Jepsen, TakesOperationsWithoutAProcessForThoseOfManyClients) {
  EXPECT_EQ(told("{:type :invoke, :value [[:append 1 1]]}\n"
                 "{:type :ok, :value [[:append 1 1]]}\n"
                 "{:type :invoke, :value [[:r 1 nil]]}\n"
                 "{:type :ok, :value [[:r 1 [1]]]}\n"),
            "jepsen\n?1: [w 1=1]\n?2: [r 1=1]\n");
}

TEST(Jepsen, NamesWhoJudgesOtherModels) {
  EXPECT_THAT(told("{:type :ok, :f :add, :value 0, :process 0}\n"),
              HasSubstr("a set or a counter, not of keys that are read and written; elle-cli"));
  EXPECT_THAT(told("{:type :ok, :f :transfer, :value {:from 1}, :process 0}\n"),
              HasSubstr("bank accounts"));
  EXPECT_THAT(told("{:type :ok, :f :read, :value {0 97, 1 3}, :process 0}\n"),
              HasSubstr("bank accounts"));
  EXPECT_THAT(told("{:type :ok, :f :read, :value #{1 2 3}, :process 0}\n"),
              HasSubstr("a set or a counter"));
  EXPECT_THAT(told("{:type :ok, :f :read, :value [[:r 0 1] [:r 1 nil]], :process 0}\n"),
              HasSubstr("a long-fork test without its writes"));
  EXPECT_THAT(told("{:type :ok, :f :jump, :value 0, :process 0}\n"),
              HasSubstr("a workload with the operation jump, which is not checked here"));
  EXPECT_THAT(told("{:type :ok, :f :txn, :value [[:r 1 2] [:merge 1 2]], :process 0}\n"),
              HasSubstr("merge"));
  EXPECT_THAT(told(R"({"ClientId":1,"Input":{"Type":"range"},"Call":5,"Return":9})"),
              HasSubstr("etcd's robustness tests"));
}

TEST(Jepsen, NamesAWorkloadWhateverItsFirstOperationIs) {
  EXPECT_THAT(told("{:type :ok, :f :read, :value [], :process 0}\n"
                   "{:type :ok, :f :broadcast, :value 3, :process 1}\n"),
              HasSubstr("broadcast"));
  EXPECT_THAT(told("0\t:invoke\t:crash\tnil\n1\t:invoke\t:poll\t[[:poll]]\n"), HasSubstr("kafka"));
}

TEST(Jepsen, AStringOfDigitsIsNoNumber) {
  EXPECT_EQ(told("{:type :ok, :f :write, :process 0, :value 4}\n"
                 "{:type :ok, :f :read, :process 0, :value \"4\"}\n"),
            "jepsen\n0: [w register=4] [r register=\"4\"]\n");
}

TEST(Jepsen, KeepsIndependentTransactionsApart) {
  EXPECT_EQ(told("{:type :ok, :f :txn, :process 0, :value [7 [[:w :x 1] [:r :y nil]]]}\n"),
            "jepsen\n0: [w 7/x=1, r 7/y=-]\n");
}

TEST(Jepsen, ReadsHistoryTxtLikeHistoryEdn) {
  EXPECT_EQ(told(":nemesis\t:info\t:start\t\"cut off [n1\n"
                 "0\t:invoke\t:txn\t[[:append 1 5]]\n0\t:ok\t:txn\t[[:append 1 5]]\n"
                 "1\t:invoke\t:txn\t[[:r 1 nil]]\n1\t:ok\t:txn\t[[:r 1 [5]]]\n"),
            "porcupine\n0: [w 1=5]\n1: [r 1=5]\n");
  EXPECT_EQ(told("0\t:invoke\t:cas\t[1 2]\n0\t:fail\t:cas\t[1 2]\n"),
            "porcupine\n0: [w register=2]!\n");
}

TEST(Porcupine, TakesTheEmptyTextForNothing) {
  EXPECT_EQ(told("{:process 1, :type :ok, :f :get, :key \"k\", :value \"\"}\n"),
            "porcupine\n1: [r k=-]\n");
}

TEST(Porcupine, ReadsTheLinesOfALog) {
  EXPECT_EQ(told("INFO  jepsen.core - starting\n"
                 "INFO  jepsen.util - 0\t:invoke\t:write\t3\n"
                 "INFO  jepsen.util - 1\t:invoke\t:cas\t[1 2]\n"
                 "INFO  jepsen.util - 0\t:ok\t:write\t3\n"
                 "INFO  jepsen.util - 1\t:fail\t:cas\t[1 2]\n"
                 "INFO  jepsen.util - 0\t:invoke\t:write\t4\n"
                 "INFO  jepsen.util - 0\t:info\t:write\t:timed-out\n"
                 "INFO  jepsen.util - 2\t:invoke\t:read\tnil\n"
                 "INFO  jepsen.util - 2\t:fail\t:read\t:timed-out\n"),
            "porcupine\n0: [w register=3] [w register=4]?\n1: [~ register=1]\n2:\n");
}

TEST(Porcupine, TakesATextToWhichClientsAppendForAList) {
  EXPECT_EQ(told("{:process 0, :type :invoke, :f :put, :key \"1\", :value \"ab\"}\n"
                 "{:process 0, :type :ok, :f :put, :key \"1\", :value \"ab\"}\n"
                 "{:process 0, :type :invoke, :f :append, :key \"1\", :value \"c\"}\n"
                 "{:process 0, :type :ok, :f :append, :key \"1\", :value \"c\"}\n"
                 "{:process 1, :type :invoke, :f :get, :key \"1\", :value nil}\n"
                 "{:process 1, :type :ok, :f :get, :key \"1\", :value \"abc\"}\n"
                 "{:process 1, :type :invoke, :f :get, :key \"2\", :value nil}\n"
                 "{:process 1, :type :ok, :f :get, :key \"2\", :value \"\"}\n"),
            "porcupine\n0: [w 1=ab] [w 1=c]\n1: [r 1=c] [r 2=-]\n");
}

}  // namespace
}  // namespace causalcheck::foreign
