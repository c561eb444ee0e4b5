// A guarantee that the user names is checked, or the verdict is unknown, or the flag is refused.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "tests/cli/program_test.h"

namespace causalcheck {
namespace {

using testing::HasSubstr;

class NamedGuarantees : public ProgramTest {
 protected:
  void SetUp() override {
    const std::string writes =
        "{:type :invoke, :process 0, :f :write, :value 1}\n"
        "{:type :ok, :process 0, :f :write, :value 1}\n"
        "{:type :invoke, :process 0, :f :write, :value 2}\n"
        "{:type :ok, :process 0, :f :write, :value 2}\n"
        "{:type :invoke, :process 1, :f :read, :value nil}\n";
    write("stale.edn", writes + "{:type :ok, :process 1, :f :read, :value 1}\n");
    write("fresh.edn", writes + "{:type :ok, :process 1, :f :read, :value 2}\n");
    write("stale.jsonl",
          line("A", "write", "a1", 1) + line("A", "write", "a2", 3) + line("B", "read", "a1", 5));
  }
  static std::string line(const char* client, const char* op, const char* message, int start) {
    return nlohmann::json{{"client", client}, {"op", op},       {"topic", "t"},    {"msg", message},
                          {"outcome", "ok"},  {"start", start}, {"end", start + 1}}
               .dump() +
           '\n';
  }
  int code(const std::string& arguments) { return run(arguments).exit_code; }
};

TEST_F(NamedGuarantees, ClaimDecidesOnEveryKindOfFile) {
  for (const std::string command : {"check ", "explain ", "report -o page.html "}) {
    EXPECT_EQ(code(command + "stale.edn --claim real-time"), 1) << command;
    EXPECT_EQ(code(command + "fresh.edn --claim real-time"), 0) << command;
    EXPECT_EQ(code(command + "stale.jsonl --claim linearizable"), 1) << command;
    EXPECT_EQ(code(command + "stale.jsonl"), 0) << command;
  }
  EXPECT_EQ(code("check stale.edn --levels linearizable"), 1);
  EXPECT_EQ(code("check stale.edn --claim all"), 1);
  EXPECT_EQ(code("check fresh.edn --claim all"), 0);
  EXPECT_EQ(code("check stale.edn --levels causal --claim real-time"), 1);
}

TEST_F(NamedGuarantees, WhatCouldNotBeCheckedIsUnknown) {
  for (const std::string command : {"check ", "explain ", "explain --annotate "}) {
    const Ran ran = run(command + "stale.jsonl --claim no-lost-updates");
    EXPECT_EQ(ran.exit_code, 2) << command;
    EXPECT_THAT(ran.output, HasSubstr("no-lost-updates was asked for and could not be checked"));
  }
  EXPECT_EQ(code("report stale.jsonl --claim serializable -o page.html"), 2);
  EXPECT_EQ(code("check fresh.edn --claim no-lost-writes"), 2);
  EXPECT_EQ(code("check stale.jsonl --claim no-lost-updates,real-time"), 1);
}

TEST_F(NamedGuarantees, AFlagThatCannotApplyIsRefusedByName) {
  for (const std::string flag :
       {"--level total", "--claim fifo", "--claim offered", "--reads feed", "--slots none",
        "--scope all", "--retries none", "--keeps log", "--deletes none", "--revisions none",
        "--grounding instrumentation", "--annotate", "--full", "--waits"}) {
    const Ran ran = run("explain fresh.edn " + flag);
    EXPECT_EQ(ran.exit_code, 3) << flag;
    EXPECT_THAT(ran.output, HasSubstr(flag.substr(0, flag.find(' '))));
  }
  EXPECT_EQ(code("check fresh.edn --level causal"), 0);
  EXPECT_THAT(run("check stale.jsonl --claim add-wins").output,
              HasSubstr("add-wins is checked for sync engines"));
}

TEST_F(NamedGuarantees, OurHistoryAsKeysFollowsItsHeader) {
  ASSERT_EQ(code("fuzz 'memory?reads=feed' --seed 1 --events 30 --history feed.jsonl"), 0);
  const Ran feed = run("check feed.jsonl --format causalcheck");
  EXPECT_EQ(feed.exit_code, 3);
  EXPECT_THAT(feed.output, HasSubstr("the history of a feed"));
  ASSERT_EQ(code("fuzz memory --seed 1 --events 30 --history log.jsonl"), 0);
  EXPECT_EQ(code("check log.jsonl --format causalcheck --levels real-time,no-lost-writes"), 0);
  // Slots that are declared to have no order do not make a later version older.
  const std::string rest =
      R"({"client":"A","op":"write","topic":"t","msg":"a1","slot":9,"outcome":"ok","start":1,"end":2}
{"client":"B","op":"read","topic":"t","msg":"a1","slot":9,"outcome":"ok","start":3,"end":4}
{"client":"A","op":"write","topic":"t","msg":"a2","slot":2,"outcome":"ok","start":5,"end":6}
{"client":"B","op":"read","topic":"t","msg":"a2","slot":2,"outcome":"ok","start":7,"end":8}
)";
  const std::string header = R"({"format":"causalcheck-history","version":3,"backend":)"
                             R"({"slots":"sparse","reads":"latest","level":"causal",)";
  write("unordered.jsonl", header + "\"keeps\":\"latest\",\"revisions\":\"none\"}}\n" + rest);
  write("ordered.jsonl", header + "\"keeps\":\"latest\"}}\n" + rest);
  EXPECT_EQ(code("check unordered.jsonl --format causalcheck"), 0);
  EXPECT_THAT(run("check ordered.jsonl --format causalcheck").output, HasSubstr("(line 5)"));
}

TEST_F(NamedGuarantees, FuzzChecksTheGuaranteesOfKeys) {
  const Ran ran =
      run("fuzz 'memory?keeps=latest' --claim causal-memory,convergence,version-order,real-time "
          "--revisions none "
          "--seeds 1..10 --events 40 --json",
          "");
  ASSERT_EQ(ran.exit_code, 0) << ran.output;
  const auto guarantees = nlohmann::json::parse(ran.output)["guarantees"];
  for (const char* id : {"causal-memory", "convergence", "version-order", "real-time"}) {
    EXPECT_GT(guarantees[id]["judged"], 0) << id;
  }
}

}  // namespace
}  // namespace causalcheck
